/** Tests that a failure is given a specific kind of defect only if the responses prove it. */
import { findingKinds } from '../../../models';
import { startGrpcServer } from '../../../src/reference/server/services';
import { SoloBackend } from '../../../src/reference/server/services/testing/soloBackend';
import type { Stage } from '../../stage';
import { stageAt } from '../../stage/testing';
import { checkReplicasAgree } from './durability/replicasAgree';
import { fillKeys } from './filling';
import { ignoredCompaction } from './ignoredCompaction';

async function onStore(script: (stage: Stage) => Promise<void>): Promise<void> {
  const server = await startGrpcServer(new SoloBackend(), { host: '127.0.0.1', port: 0 });
  try {
    await using stage = await stageAt(server.port, 'kinds');
    await script(stage);
  } finally {
    await server.close();
  }
}

it('a compaction counts as ignored only while the compacted revision is still readable', () =>
  onStore(async (stage) => {
    const revision = await fillKeys(stage, { prefix: 'k', count: 300 });
    const ignored = await ignoredCompaction(stage, revision);
    expect(ignored).toMatchObject({ kind: findingKinds.compactionIgnored });
    await stage.done(stage.client.compact({ revision, physical: true }));
    expect(await ignoredCompaction(stage, revision)).toBeUndefined();
  }));

it('checkReplicasAgree reports keys as lost only if they are missing on all members', () =>
  onStore(async (stage) => {
    const written = { prefix: 'k', count: 5 };
    await fillKeys(stage, written);
    expect(await checkReplicasAgree(stage, 0, written)).toMatchObject({ verdict: 'ok' });
    await stage.done(stage.client.deleteRange({ key: 'k000003' }));
    expect(await checkReplicasAgree(stage, 0, written)).toMatchObject({ kind: findingKinds.lost });

    const unsupported = { type: 'fail', code: 'unimplemented', error: 'no' } as const;
    const range = stage.client.range.bind(stage.client);
    jest.spyOn(stage.client, 'hashKv').mockResolvedValue(unsupported);
    jest
      .spyOn(stage.client, 'range')
      .mockImplementation((read, options) =>
        read.serializable ? Promise.resolve(unsupported) : range(read, options),
      );
    expect(await checkReplicasAgree(stage, 0, written)).toMatchObject({
      kind: findingKinds.missing,
    });
  }));
