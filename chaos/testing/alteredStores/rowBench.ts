/** Runs single rows of the conformance table on an altered store, without the other rows. */
import type { ProfileName } from '../../stage/workloads/profile';
import { Stage } from '../../stage';
import { stubCluster } from '../../stage/testing';
import { referenceProcess } from '../../cluster/targets/processes/referenceProcess';
import type { Cluster } from '../../cluster/targets/target';
import { Attempts, withMismatch, type Attempt } from '../../suites/table/attempts';
import type { Row } from '../../suites/table/profiles';
import { quickTimings } from '..';
import { startFront, type Alteration } from './front';

/** Starts one member of the reference store behind a front. It may be opened repeatedly. */
export async function alteredStore(alteration: Alteration): Promise<Cluster & AsyncDisposable> {
  const argvExtra = ['--watch-progress-notify-interval=1s'];
  const store = await referenceProcess({ ...quickTimings, memberCount: 1, argvExtra }).start();
  const front = await startFront(new URL(store.members()[0]!.clientUrl).host, alteration);
  return {
    ...stubCluster(front.url, { program: (name) => store.program!(name) }),
    [Symbol.asyncDispose]: async () => {
      front[Symbol.dispose]();
      await store[Symbol.asyncDispose]();
    },
  };
}

export class RowBench implements AsyncDisposable {
  private alteration: Alteration = () => ({});
  private opened: { readonly attempts: Attempts; close(): Promise<void> } | undefined;

  async run(
    row: Row,
    profile: ProfileName,
    alteration: Alteration,
    isPatient = false,
  ): Promise<Attempt> {
    const { attempts } = (this.opened ??= await this.open());
    attempts.writeMode = profile === 'etcd' ? 'puts' : profile;
    if (alteration !== this.alteration) attempts.headerless.clear();
    this.alteration = alteration;
    let attempt = await attempts.run(row, isPatient);
    // A busy machine gives no result, so the row waits for a calm one.
    while (attempt.isBusy) attempt = await attempts.run(row, isPatient);
    attempt = withMismatch(attempt, attempt.mismatches?.[0]);
    const mayBeDamaged = row.mayDestroy !== undefined && row.mayDestroy !== 'recent revisions';
    if (attempt.result !== 'works' && mayBeDamaged) await this[Symbol.asyncDispose]();
    return attempt;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.opened?.close();
    this.opened = undefined;
  }

  private async open(): Promise<NonNullable<RowBench['opened']>> {
    this.alteration = () => ({});
    const store = await alteredStore((rpc) => this.alteration(rpc));
    const stage = await Stage.open(store, { name: 'rows', seed: '' });
    const close = async (): Promise<void> => {
      await stage.close();
      await store[Symbol.asyncDispose]();
    };
    return { attempts: new Attempts(stage, 'puts'), close };
  }
}
