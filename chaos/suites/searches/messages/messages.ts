/** The scenario `messages`: plans of faults that are aimed at single Raft messages. */
import { Random } from '../../../time/random';
import { peerSweep } from '../sweep';
import { drawMessageSteps } from './drawMessages';

const POINT_NAME = /^plan:(\d+)$/;

export const messages = peerSweep({
  name: 'messages',
  promise:
    'Raft stays safe when single messages are delayed, dropped, repeated or followed by a kill',
  needs: ['messages', 'kill', 'pause', 'leader', 'ownStore'],
  seconds: 8,
  faultName: 'plan of message faults',
  pointName: POINT_NAME,
  begin: (_, { seed, point }) =>
    Promise.resolve({
      choose: (cluster, number) => {
        const random = new Random(
          `${seed}/messages/${POINT_NAME.exec(point ?? '')?.[1] ?? number}`,
        );
        return { plan: { cluster, steps: drawMessageSteps(random, cluster.members) } };
      },
      pointOf: ({ caseNumber }) => point ?? `plan:${caseNumber}`,
    }),
});
