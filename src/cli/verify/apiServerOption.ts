/** Rejects options that conflict with `--apiserver` before anything starts. */
import { API_SERVER_TEST_NAME, apiServerVersion, type ProfileName } from '../../../chaos';
import { UsageError } from '../../base/runtime/command/usageError';
import { parseTarget } from './target';
import type { TargetOptions } from './targetOptions';

export interface ApiServerFlags extends TargetOptions {
  readonly apiserver?: string;
  readonly profile: ProfileName;
  readonly workload?: readonly string[];
}

/** Validates `--apiserver`. Throws a `UsageError` that says which option to change. */
export async function checkApiServerOption(options: ApiServerFlags): Promise<void> {
  const { apiserver, profile, workload = [], auth, user } = options;
  if (apiserver === undefined) {
    if (!workload.includes(API_SERVER_TEST_NAME)) return;
    throw new UsageError(`the workload ${API_SERVER_TEST_NAME} needs --apiserver PATH`);
  }
  if (profile !== 'kubernetes') throw new UsageError('--apiserver needs --profile kubernetes');
  if (auth === true || user !== undefined) {
    const option = auth === true ? '--auth' : '--user';
    throw new UsageError(`--apiserver cannot be used with ${option}: API servers have no password`);
  }
  if (parseTarget(options.target, options.runtime).kind === 'endpoints' && options.own !== true) {
    throw new UsageError(
      '--apiserver cannot be used on a shared cluster: an API server compacts all keys and ' +
        'ignores --rate. Pass --own if the cluster is dedicated to this run',
    );
  }
  await apiServerVersion(apiserver).catch((error: Error) => {
    throw new UsageError(`--apiserver: ${error.message}`);
  });
}
