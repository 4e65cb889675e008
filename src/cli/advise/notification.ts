/** Converts the result of `advise` into a chat message and Prometheus metrics. */
import { emptyReport } from '../../../chaos';
import {
  adviceMessage,
  quotaFullSeconds,
  targetText,
  type AdviceVerdict,
  type RunReport,
} from '../../../reports';
import { sharedAdvice, type StoreAdvice } from '../../etcd/advice';
import { escapeChat } from '../../base/helpers/escapes';
import { metricsOf, type Gauge, type Notification } from '../notify';

function runOf(verdict: AdviceVerdict, startedAt: Date): RunReport {
  return {
    ...emptyReport({ title: 'advise', command: 'crucible advise' }, '', ''),
    ...verdict,
    startedAt: startedAt.toISOString(),
    seconds: (Date.now() - startedAt.getTime()) / 1_000,
  };
}

export function adviceNotification(
  store: StoreAdvice,
  verdict: AdviceVerdict,
  startedAt: Date,
): Notification {
  const fullSeconds = quotaFullSeconds(store);
  const gauges: readonly Gauge[] = [
    {
      name: 'advice',
      help: 'Set to 1 for each advice rule that applies to the cluster.',
      samples: sharedAdvice(store).map(({ rule, level, known }) => {
        return [`,rule="${rule}",level="${level}",known="${known !== undefined}"`, 1];
      }),
    },
    {
      name: 'quota_full_seconds',
      help: 'Time until the database reaches its quota, if it is growing.',
      samples: fullSeconds === undefined ? [] : [['', Math.round(fullSeconds)]],
    },
  ];
  const message = adviceMessage(store);
  return { message, metrics: metricsOf(runOf(verdict, startedAt), gauges) };
}

/** Reports an unreachable cluster, so that older metrics do not keep showing it as healthy. */
export function unreachableNotification(
  clusterName: string | undefined,
  reason: string,
  startedAt: Date,
): Notification {
  const target = {
    name: 'endpoints',
    how: '',
    memberCount: 0,
    ...(clusterName && { clusterName }),
  };
  return {
    message: escapeChat(`${targetText(target)}: unreachable: ${reason}`),
    metrics: metricsOf(runOf({ target, properties: [], notes: [] }, startedAt)),
  };
}
