/** The history types, the recorder, and the readers and writers of every format. */

export type { Invocation } from './pairing';
export type {
  EventType,
  FaultRecord,
  History,
  HistoryEvent,
  HistoryMeta,
  Operation,
  Outcome,
  WatchedChange,
  RecordedCompletion,
} from './types';
export { jsonOf, parseJson } from './exactJson';
export { isEdnLiteral, isFields, sameValue, formatValue, valueKey, valueText } from './values';
export { HistoryError } from './errors';
export { deepCopy, isNullish, isPair, type Fields, type Pair } from './values';
export { HistoryRecorder } from './recorder';
export type { HistoryRecorderOptions, HistorySink } from './recorder';
export { encodeHistory } from './jsonl/jsonlWriter';
export {
  createDetectingReader,
  createReader,
  detectFormat,
  historyFormats,
  JoiningReader,
  readHistory,
} from './read';
export type { HistoryFormat, ReadOptions } from './read';
export { inferInitialState, withInitial } from './initial';
export type {
  Compare,
  CompactInput,
  DeleteInput,
  DeleteOutput,
  EtcdKeyValue,
  EtcdOutput,
  EtcdRequest,
  LeaseGrantInput,
  LeaseGrantOutput,
  LeaseInput,
  LeaseKeepAliveOutput,
  LeaseTimeToLiveInput,
  LeaseTimeToLiveOutput,
  ListedMember,
  MemberInput,
  MemberListOutput,
  OutputOf,
  PutInput,
  PutOutput,
  RangeInput,
  RangeOutput,
  RequestOf,
  TxnInput,
  TxnOperation,
  TxnOutput,
  Write,
} from './etcd';
export { rangeOptions, rangeOptionsOfType } from './rangeOptions';
export type { OptionType, RangeOption } from './rangeOptions';
export { mapFields } from './etcdNames';
export type { FieldMappings } from './etcdNames';
export { executedBy, isReadOnly, kvsOf, leavesOf, op, requestedRevisionOf } from './etcdRequests';
export { covers, prefixEnd } from './watches';
export type { WatchEvent, WatchFilter, WatchLog, WatchRequest, WatchResponse } from './watches';
export { EtcdReport, mergeHistories, robustnessMetaOf } from './foreign/robustness/etcdReport';
export type { RobustnessMeta } from './foreign/robustness/etcdReport';
export { normalizeOutputs, withNormalizedOutputs } from './normalize/outputs';
export {
  missingTextOf,
  neverWrittenIn,
  valueSeenBy,
  withMissingValues,
} from './normalize/missingValues';
export { hiddenStructureIn } from './foreign/custom/fit';
export { requireHistory, requireModel, requireRegistered } from './strict';
export { canonicalName, lettersIn, synonyms } from './normalize/operationNames';
export { NO_EFFECT } from './foreign/jepsen/processes';
export { missingInEtcdReport } from './foreign/robustness/etcdReportWriter';
export { writableFormats, writeHistory } from './write';
export type { WritableFormat } from './write';
export { EtcdLogReader } from './foreign/robustness/etcdLog';
export type { LoggedRequest } from './foreign/robustness/etcdLogRequests';
