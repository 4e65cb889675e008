/** Probes of the membership, maintenance and auth APIs, which administrators use. */
import { AuthService, ClusterService, MaintenanceService } from '../../src/api';
import { allAlarms } from '../plans/run/sender';
import { differs, unless, type Probes } from './probeContext';

/** Peer URL of a member that never starts. The store dials it, so it must be on loopback. */
const UNUSED_URL = 'http://127.0.0.1:1';
const user = { name: 'crucible-probe', password: 'x', options: undefined, hashedPassword: '' };

export const clusterProbes: Probes = {
  'member list': async (ctx) => {
    const { members } = (await ctx.served(ctx.client.memberList({}, ctx.options))).value;
    const hasIds = members.length > 0 && members.every(({ ID }) => ID !== 0n);
    return unless(hasIds, `lists no members, or a member without an id`);
  },
  'linearizable member list': async (ctx) => {
    const list = ctx.client.memberList({ linearizable: true }, ctx.options);
    return unless((await ctx.served(list)).value.members.length > 0, 'lists no member');
  },
  'add, list and remove a learner': {
    needs: 'ownStore',
    mayDestroy: 'the members',
    run: async (ctx) => {
      const { client, options } = ctx;
      const learner = { peerUrls: [UNUSED_URL], isLearner: true };
      const { member } = (await ctx.served(client.memberAdd(learner, options))).value;
      const id = member?.ID ?? 0n;
      const { members } = await ctx
        .call(ClusterService.memberList, { linearizable: false })
        .finally(() => client.memberRemove(id, options));
      const isShown = members.find(({ ID }) => ID === id)?.isLearner === true;
      return unless(isShown, 'the member list shows no learner');
    },
  },
  'promoting an unknown member is rejected': {
    needs: 'ownStore',
    run: (ctx) =>
      ctx.rejects(
        'member not found',
        ctx.client.call(ClusterService.memberPromote, { ID: 7n }, ctx.options),
      ),
  },
  status: async (ctx) => {
    const { version, dbSize } = (await ctx.served(ctx.client.status(ctx.options))).value;
    const isValid = /^\d+\.\d+\.\d+/.test(version) && dbSize > 0n;
    return unless(isValid, `reports version "${version}" and a size of ${dbSize} bytes`);
  },
  'status includes the leader': async (ctx) => {
    const { leader, raftTerm } = (await ctx.served(ctx.client.status(ctx.options))).value;
    return unless(leader !== 0n && raftTerm > 0n, 'reports no leader');
  },
  alarms: {
    needs: 'ownStore',
    run: async (ctx) => {
      const { alarms } = await ctx.call(MaintenanceService.alarm, allAlarms);
      return differs(alarms.length, 0);
    },
  },
  'hash of all keys at a revision': {
    needs: 'hash',
    run: async (ctx) => {
      const revision = await ctx.write('a=1');
      const first = (await ctx.served(ctx.client.hashKv(revision, ctx.options))).value.hash;
      await ctx.write('a=2');
      const second = (await ctx.served(ctx.client.hashKv(revision, ctx.options))).value.hash;
      return unless(first !== 0 && second === first, `gives ${first}, then ${second}`);
    },
  },
  'hash of the database': {
    needs: 'hash',
    run: async (ctx) =>
      unless((await ctx.call(MaintenanceService.hash, {})).hash !== 0, 'returns 0'),
  },
  defragment: {
    needs: 'defragment',
    run: async (ctx) => void (await ctx.call(MaintenanceService.defragment, {})),
  },
  snapshot: {
    needs: 'ownStore',
    run: async (ctx) => {
      const { bytes, missingBytes } = (await ctx.served(ctx.client.snapshot(ctx.options))).value;
      return unless(bytes > 0 && missingBytes === 0, `${bytes} bytes, ${missingBytes} missing`);
    },
  },
  'auth status': {
    needs: 'ownStore',
    run: async (ctx) => differs((await ctx.call(AuthService.authStatus, {})).enabled, false),
  },
  'add, list and delete a user': {
    needs: 'ownStore',
    run: async (ctx) => {
      await ctx.call(AuthService.userAdd, user);
      const remove = () => ctx.client.call(AuthService.userDelete, user, ctx.options);
      const { users } = await ctx.call(AuthService.userList, {}).finally(remove);
      return unless(users.includes(user.name), 'the user list lacks the new user');
    },
  },
  'grant a permission to a role': {
    needs: 'ownStore',
    run: async (ctx) => {
      const role = user.name;
      await ctx.call(AuthService.roleAdd, { name: role });
      const perm = { permType: 2, key: Buffer.from(ctx.key), rangeEnd: Buffer.from(`${ctx.key}z`) };
      const grant = { name: role, perm };
      try {
        await ctx.call(AuthService.roleGrantPermission, grant);
        const found = await ctx.call(AuthService.roleGet, { role });
        return differs(found.perm.length, 1);
      } finally {
        await ctx.client.call(AuthService.roleDelete, { role }, ctx.options);
      }
    },
  },
};
