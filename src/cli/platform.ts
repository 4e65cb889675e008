/** Stops a command early if it starts members and this platform cannot run them. */
import { unsupportedPlatformReason } from '../base/helpers/platforms';
import { UsageError } from '../base/runtime/command/usageError';

export function requireMemberProcesses(): void {
  const reason = unsupportedPlatformReason(process.platform);
  if (reason !== undefined) throw new UsageError(reason);
}
