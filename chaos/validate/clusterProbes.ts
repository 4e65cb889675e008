/** Probes of the membership, maintenance and auth APIs, which administrators use. */
import { AuthService, ClusterService, MaintenanceService } from '../../src/api';
import { allAlarms } from '../plans/run/sender';
import { pause } from '../wait';
import { differs, unless, type Probes } from './probeContext';

/** Peer URL of a member that never starts. The store dials it, so it must be on loopback. */
const UNUSED_URL = 'http://127.0.0.1:1';
const ADD_TRIES = 8;
const user = { name: 'crucible-probe', password: 'x', options: undefined, hashedPassword: '' };

export const clusterProbes: Probes = {
  'member list': {
    source: 'Cluster.MemberList',
    run: async (ctx) => {
      const { members } = (await ctx.served(ctx.client.memberList({}, ctx.options))).value;
      const hasIds = members.length > 0 && members.every(({ ID }) => ID !== 0n);
      return unless(hasIds, `lists no members, or a member without an id`);
    },
  },
  'linearizable member list': {
    source: 'MemberListRequest.linearizable',
    run: async (ctx) => {
      const list = ctx.client.memberList({ linearizable: true }, ctx.options);
      return unless((await ctx.served(list)).value.members.length > 0, 'lists no member');
    },
  },
  'add, list and remove a learner': {
    source: 'MemberAddRequest.isLearner',
    needs: 'ownStore',
    mayDestroy: 'the members',
    run: async (ctx) => {
      const { client, options } = ctx;
      const learner = { peerUrls: [UNUSED_URL], isLearner: true };
      let outcome = await client.memberAdd(learner, options);
      // etcd accepts no new member until the others have been connected for five seconds.
      for (let tries = 1; tries < ADD_TRIES && outcome.type !== 'ok'; tries++) {
        if (!outcome.error.includes('unhealthy cluster')) break;
        await pause(1_000);
        outcome = await client.memberAdd(learner, options);
      }
      const { member } = (await ctx.served(Promise.resolve(outcome))).value;
      const id = member?.ID ?? 0n;
      const { members } = await ctx
        .call(ClusterService.memberList, { linearizable: false })
        .finally(() => client.memberRemove(id, options));
      const isShown = members.find(({ ID }) => ID === id)?.isLearner === true;
      return unless(isShown, 'the member list shows no learner');
    },
  },
  'promoting an unknown member is rejected': {
    source: 'ErrMemberNotFound',
    needs: 'ownStore',
    run: (ctx) =>
      ctx.rejects(
        'member not found',
        ctx.client.call(ClusterService.memberPromote, { ID: 7n }, ctx.options),
      ),
  },
  status: {
    source: 'Maintenance.Status',
    run: async (ctx) => {
      const { version, dbSize } = (await ctx.served(ctx.client.status(ctx.options))).value;
      const isValid = /^\d+\.\d+\.\d+/.test(version) && dbSize > 0n;
      return unless(isValid, `reports version "${version}" and a size of ${dbSize} bytes`);
    },
  },
  'status includes the leader': {
    source: 'StatusResponse.leader',
    run: async (ctx) => {
      const { leader, raftTerm } = (await ctx.served(ctx.client.status(ctx.options))).value;
      return unless(leader !== 0n && raftTerm > 0n, 'reports no leader');
    },
  },
  alarms: {
    source: 'Maintenance.Alarm',
    needs: 'ownStore',
    run: async (ctx) => {
      const { alarms } = await ctx.call(MaintenanceService.alarm, allAlarms);
      return differs(alarms.length, 0);
    },
  },
  'hash of all keys at a revision': {
    source: 'Maintenance.HashKV',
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
    source: 'Maintenance.Hash',
    needs: 'hash',
    run: async (ctx) =>
      unless((await ctx.call(MaintenanceService.hash, {})).hash !== 0, 'returns 0'),
  },
  defragment: {
    source: 'Maintenance.Defragment',
    needs: 'defragment',
    run: async (ctx) => void (await ctx.call(MaintenanceService.defragment, {})),
  },
  snapshot: {
    source: 'Maintenance.Snapshot',
    needs: 'ownStore',
    run: async (ctx) => {
      const { bytes, missingBytes } = (await ctx.served(ctx.client.snapshot(ctx.options))).value;
      return unless(bytes > 0 && missingBytes === 0, `${bytes} bytes, ${missingBytes} missing`);
    },
  },
  'auth status': {
    source: 'Auth.AuthStatus',
    needs: 'ownStore',
    run: async (ctx) => differs((await ctx.call(AuthService.authStatus, {})).enabled, false),
  },
  'add, list and delete a user': {
    source: 'Auth.UserAdd',
    needs: 'ownStore',
    run: async (ctx) => {
      await ctx.call(AuthService.userAdd, user);
      const remove = () => ctx.client.call(AuthService.userDelete, user, ctx.options);
      const { users } = await ctx.call(AuthService.userList, {}).finally(remove);
      return unless(users.includes(user.name), 'the user list lacks the new user');
    },
  },
  'grant a permission to a role': {
    source: 'Auth.RoleGrantPermission',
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
