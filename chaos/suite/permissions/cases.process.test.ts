/** Tests the report for a store that skips permission checks in nested transactions. */
import { withoutLogin, type Applied, type Command } from '../../../src/reference/kv';
import { startGrpcServer } from '../../../src/reference/server/services';
import { SoloBackend } from '../../../src/reference/server/services/testing/soloBackend';
import { stageAt } from '../../stage/testing';
import { runMatrix } from './matrix';

class UncheckedTxnBackend extends SoloBackend {
  override propose(command: Command): Promise<Applied> {
    const bare = withoutLogin(command);
    const isNested = bare.kind === 'txn' && bare.request.success.some(({ kind }) => kind === 'txn');
    if (!isNested || command.kind !== 'as') return super.propose(command);
    return super.propose({ ...command, login: { ...command.login, user: 'root' } });
  }
}

test('the permission test reports an unauthorized write and the key that it changed', async () => {
  const server = await startGrpcServer(new UncheckedTxnBackend(), { host: '127.0.0.1', port: 0 });
  const stage = await stageAt(server.port, 'writes');
  try {
    const verdict = await runMatrix(stage, { area: 'nestedTransactions', requests: 40 });
    expect(verdict).toMatchObject({
      verdict: 'fail',
      expected: 'permission denied',
      actual: expect.stringMatching(/; it changed "/) as string,
    });
    expect(stage.story()[0]).toMatch(
      /as tester: txn do \{ txn do \{ (?:put|delete) "\w+"[^;{]* \} \} -> /,
    );
  } finally {
    await stage.close();
    await server.close();
  }
});
