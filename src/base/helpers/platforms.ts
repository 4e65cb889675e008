/** The operating systems on which members can run as processes. */

/** Returns an error message on Windows, which cannot pause a process or sync a directory. */
export function unsupportedPlatformReason(platform: string): string | undefined {
  if (platform !== 'win32') return undefined;
  return 'members cannot run on native Windows, so run this in WSL (https://aka.ms/wsl)';
}
