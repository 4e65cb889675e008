/** The situations about what follows an error, each sent to a member and through etcd's proxy. */
import type { FailVerdict } from '../../stage';
import type { Situation } from '../situation';
import { leasesAfterErrors } from './failedLeases';
import { watchesAfterDenials, watchesAfterErrors } from './failedWatches';
import { streamsAfterOutages } from './outages';

const SUFFIX = ', through the gRPC proxy';
/** The extra time to start the proxy, and to wait in vain for events that it withholds. */
const PROXY_SECONDS = 6;

/** Gives a failure a kind of its own, since the defect is usually in the proxy. */
function ofProxy(failure: FailVerdict): FailVerdict {
  const { kind, others = [] } = failure;
  if (kind === undefined) return failure;
  const own = { ...kind, kind: `proxy-${kind.kind}`, failureTitle: kind.failureTitle + SUFFIX };
  return { ...failure, kind: own, others: others.map(ofProxy) };
}

function throughProxy(situation: Situation): Situation {
  const { name, promise, failureTitle, needs, clusterOptions, tags = [] } = situation;
  return {
    ...situation,
    name: `proxy-${name}`,
    promise: promise + SUFFIX,
    failureTitle: failureTitle + SUFFIX,
    isSentByKubernetes: false,
    needs: [...needs, 'grpcProxy'],
    clusterOptions: { ...clusterOptions, grpcProxy: true },
    seconds: situation.seconds + PROXY_SECONDS,
    tags: tags.filter((tag) => tag !== 'kubernetes'),
    run: async (stage, context) => {
      const verdict = await situation.run(stage, context);
      return verdict.verdict === 'fail' ? ofProxy(verdict) : verdict;
    },
  };
}

const direct = [watchesAfterErrors, watchesAfterDenials, leasesAfterErrors, streamsAfterOutages];

export const afterErrorSituations: readonly Situation[] = [...direct, ...direct.map(throughProxy)];
