/**
 * Clients of Kubernetes' kind, without a connection: what they ask next, given what they were told.
 */
export { Compactor, compactionKey, every } from './compactor';
export type { Draw } from './draw';
export { asksForProgress, Informer } from './informer';
export { allOf, everything, resources } from './objects';
export { ObjectReader } from './reader';
export type { KubernetesClient, KubernetesRequest } from './requests';
export { expanded, shortened } from './values';
export { ObjectWriter } from './writer';
