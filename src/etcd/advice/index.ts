/** Health and memory advice for a live etcd cluster. */

export { databaseOf, withSample } from './sampleHistory';
export type { SampleHistory } from './sampleHistory';
export { healthWarnings } from './healthRules';
export type { Certificate } from './healthRules';
export { isBefore } from './logWindow';
export { KeyPager } from './keyPager';
export { KeySample } from './keys';
export type { KeyFacts, StoredKey } from './keys';
export { memoryOf } from './memory';
export type { Estimate, MemoryParts } from './memory';
export { remedyText } from './remedies';
export { agreementOf } from './replicas';
export type { ListedMember, Replica, Replicas } from './replicas';
export { needsMoreKeys, retentionOf } from './retention';
export type { Retention } from './retention';
export type { SharedAdvice } from './ruleInput';
export { isAboutMemory, memberAdviceFor } from './rules';
export { numberIn, scrapeOf } from './scrape';
export type { Scrape } from './scrape';
export { largestFirst, ruleNames, sharedAdvice } from './storeAdvice';
export type { MemberAdvice, StoreAdvice } from './storeAdvice';
export { alarmsIn, storeAdviceFor } from './storeRules';
export type { MissingMember, StoreStatus } from './storeRules';
export { amountText, bytesText, countText, durationText, keyText, partNames } from './text';
export type { EtcdctlAccess } from './text';
export { WriteSample } from './writes';
export type { KeyWrites, WriteSummary } from './writes';
