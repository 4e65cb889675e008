/** Sans-I/O Kubernetes-style clients, which choose each request from the earlier responses. */
export { Compactor, COMPACTION_KEY, oncePerInterval } from './compactor';
export type { Draw } from './draw';
export { trustsProgress, Informer } from './informer';
export { drawObject, HEALTH_KEY, resourceRange, resources, ROOT } from './objects';
export { ObjectReader } from './reader';
export { KUBERNETES_VERSIONS, type KubernetesClient, type KubernetesRequest } from './requests';
export { expandValue, shortenValue } from './values';
export { ObjectWriter } from './writer';
