/** Extracts the facts that matter for faults from a Kubernetes pod object. */

interface Container {
  readonly name: string;
  readonly volumeMounts?: readonly { readonly name: string; readonly readOnly?: boolean }[];
}

interface ContainerStatus {
  readonly name: string;
  readonly containerID?: string;
  readonly restartCount: number;
  readonly state?: { readonly running?: object };
}

export interface PodObject {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly deletionTimestamp?: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly { readonly kind: string; readonly controller?: boolean }[];
  };
  readonly spec: {
    readonly containers: readonly Container[];
    readonly initContainers?: readonly Container[];
    readonly volumes?: readonly {
      readonly name: string;
      readonly persistentVolumeClaim?: { readonly claimName: string };
    }[];
    readonly subdomain?: string;
    readonly hostNetwork?: boolean;
    readonly hostPID?: boolean;
    readonly shareProcessNamespace?: boolean;
  };
  readonly status: {
    readonly podIP?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

export interface PodInfo {
  readonly name: string;
  readonly uid: string;
  readonly address: string;
  /** The pod's DNS name in the cluster, without namespace and domain. */
  readonly hostName: string | undefined;
  /** Kind of the controller that recreates the pod. */
  readonly owner: string | undefined;
  /** Volume claims that the member can write to, as `namespace/name`. */
  readonly claims: readonly string[];
  /** Why the pod's sidecar can't be used at all. */
  readonly unusableReason: string | undefined;
  /** Id of the member's container while it is running. */
  readonly containerId: string | undefined;
  readonly restarts: number;
  /** Whether the member and the sidecar are running and the pod is not being deleted. */
  readonly isUp: boolean;
  readonly isReady: boolean;
}

/** Summarizes a pod object. The member is kubectl's default container, ignoring the sidecar. */
export function podInfoOf(pod: PodObject, sidecar: string): PodInfo {
  const { metadata, spec, status } = pod;
  const nonSidecars = spec.containers.filter(({ name }) => name !== sidecar);
  const defaultName = metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  const member = nonSidecars.find(({ name }) => name === defaultName) ?? nonSidecars[0];
  const statuses = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])];
  const [memberStatus, sidecarStatus] = [member?.name, sidecar].map((name) =>
    statuses.find((item) => item.name === name),
  );
  const containerId =
    memberStatus?.state?.running && memberStatus.containerID?.replace(/^.*\/\//, '');
  const claims = (spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim: claim }) => {
    const isWritten = member?.volumeMounts?.some((item) => item.name === name && !item.readOnly);
    return claim && isWritten ? [`${metadata.namespace}/${claim.claimName}`] : [];
  });
  return {
    name: metadata.name,
    uid: metadata.uid,
    address: status.podIP ?? '',
    hostName: spec.subdomain && `${metadata.name}.${spec.subdomain}`,
    owner: metadata.ownerReferences?.find(({ controller }) => controller)?.kind,
    claims,
    unusableReason: unusableReason(pod, sidecar),
    containerId,
    restarts: memberStatus?.restartCount ?? 0,
    isUp: Boolean(containerId && sidecarStatus?.state?.running && !metadata.deletionTimestamp),
    isReady:
      status.conditions?.some((item) => item.type === 'Ready' && item.status === 'True') ?? false,
  };
}

function unusableReason({ spec }: PodObject, sidecar: string): string | undefined {
  if (spec.hostNetwork) return "the pod uses hostNetwork, so faults would hit its node's network";
  if (spec.hostPID) return "the pod uses hostPID, so faults could hit its node's processes";
  const names = [...spec.containers, ...(spec.initContainers ?? [])].map(({ name }) => name);
  if (!names.includes(sidecar)) return `found no container "${sidecar}", only ${names.join(', ')}`;
  if (spec.containers.every(({ name }) => name === sidecar)) {
    return `"${sidecar}" is the pod's only container, so it is not a sidecar`;
  }
  if (spec.shareProcessNamespace) return undefined;
  return 'the sidecar cannot see the member: set shareProcessNamespace: true';
}

/** Returns why these pods must not be deleted; undefined if each would be recreated safely. */
export function unsafeDeletionReason(
  pods: readonly PodInfo[],
  urls: readonly string[],
): string | undefined {
  for (const [i, { name, owner, claims, address, hostName }] of pods.entries()) {
    if (owner === undefined) return `no controller would recreate pod ${name}`;
    if (owner !== 'StatefulSet') {
      const risk = 'a replacement pod could mount its volume while the old pod still runs';
      return `pod ${name} belongs to a ${owner}, not to a StatefulSet: ${risk}`;
    }
    if (claims.length === 0) return `pod ${name} has no volume claim: its data would be lost`;
    const twin = pods.slice(i + 1).find((pod) => pod.claims.some((id) => claims.includes(id)));
    if (twin !== undefined) {
      return `pods ${name} and ${twin.name} write to one volume claim, which is mounted twice`;
    }
    const host = urls[i]!.replace(/^\w+:\/\/|:\d+\/?$|[[\]]/g, '');
    if (host === address || (hostName !== undefined && `${host}.`.startsWith(`${hostName}.`))) {
      return `${host} becomes unreachable when pod ${name} is deleted: name a Service in "urls"`;
    }
  }
  return undefined;
}
