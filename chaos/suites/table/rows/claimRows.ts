/** Rows in which a call that claims something unique races with itself. Only one may succeed. */
import { AuthService } from '../../../../src/api';
import { COMPACTION_KEY } from '../../../../src/etcd/kubernetes';
import { compactionClaim } from '../../../../src/etcd/kubernetes/compactor';
import { assertEqual, ifSupported, Untestable } from '../assertions';
import { LONG_SECONDS, type RowContext } from '../rowContext';
import type { RowDefinition, RowDefinitions } from '../rowDefinition';

const RIVALS = 4;
/** A busy machine often runs the rivals one after another, so a race needs many tries. */
const ROUNDS = 40;

/** A claim of one round, which returns whether it has succeeded. */
type Claim = (ctx: RowContext, round: number) => Promise<unknown>;

/** The claim is first made twice in turn, since only a store that gets that right can race. */
function racing(claim: Claim): Pick<RowDefinition, 'run' | 'isConcurrent' | 'category'> {
  const run = async (ctx: RowContext): Promise<void> => {
    await ctx.setUp(claim(ctx, 0));
    if (await ifSupported(claim(ctx, 0)))
      throw new Untestable('even a claim after another one succeeds');
    for (let round = 1; round <= ROUNDS; round++) {
      const claims = Array.from({ length: RIVALS }, () => ifSupported(claim(ctx, round)));
      const winners = (await Promise.all(claims)).filter(Boolean);
      assertEqual(winners.length, 1, 'the requests that succeed');
    }
  };
  return { isConcurrent: true, category: 'data', run };
}

function nameOf({ leaseId }: RowContext, round: number): string {
  return `crucible-${leaseId}-${round}`;
}

/** The row removes what it has added, since other rows list the users and roles. */
function racingToAdd(add: Claim, remove: Claim): ReturnType<typeof racing> {
  const { run, ...settings } = racing(add);
  const removeAll = async (ctx: RowContext): Promise<void> => {
    for (let round = 0; round <= ROUNDS; round++) await remove(ctx, round).catch(() => undefined);
  };
  return { ...settings, run: (ctx) => run(ctx).finally(() => removeAll(ctx)) };
}

export const claimRows: RowDefinitions = {
  'one of several concurrent grants of an id succeeds': {
    source: 'ErrLeaseExist',
    ...racing((ctx, round) => {
      const value = { ttlSeconds: LONG_SECONDS, lease: ctx.nthLeaseId(round) };
      return ctx.send({ f: 'leaseGrant', value });
    }),
  },
  'one of several concurrent additions of a user succeeds': {
    source: 'ErrUserAlreadyExist',
    needs: 'ownStore',
    ...racingToAdd(
      (ctx, round) => {
        const user = { name: nameOf(ctx, round), password: '', hashedPassword: '' };
        return ctx.call(AuthService.userAdd, { ...user, options: { noPassword: true } });
      },
      (ctx, round) => ctx.call(AuthService.userDelete, { name: nameOf(ctx, round) }),
    ),
  },
  'one of several concurrent additions of a role succeeds': {
    source: 'ErrRoleAlreadyExist',
    needs: 'ownStore',
    ...racingToAdd(
      (ctx, round) => ctx.call(AuthService.roleAdd, { name: nameOf(ctx, round) }),
      (ctx, round) => ctx.call(AuthService.roleDelete, { role: nameOf(ctx, round) }),
    ),
  },
};

export const compactionClaimRows: RowDefinitions = {
  'one of several API servers that race on compact_rev_key wins': {
    source: 'RunTestCompactRevision',
    needs: 'ownStore',
    mayDestroy: 'recent revisions',
    isConcurrent: true,
    run: async (ctx) => {
      const first = (await ctx.setUp(ctx.read({ key: COMPACTION_KEY })))[0]?.version ?? 0;
      const claim: Claim = async (_, round) =>
        (await ctx.send(compactionClaim(first + round, 0))).succeeded;
      await racing(claim).run(ctx);
    },
  },
};
