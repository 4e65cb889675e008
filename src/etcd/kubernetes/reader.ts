/**
 * Reads like an apiserver: lists (whole or in pages of 1, 3 and 500; at current, past or future
 * revisions; streamed if supported), single objects, counts, and the current revision.
 */
import { op, type RecordedCompletion } from '../../history';
import { pick, weighted, type Draw } from './draw';
import {
  absentKeyOf,
  drawObject,
  resourceRange,
  namespaceRange,
  HEALTH_KEY,
  resources,
} from './objects';
import { PagedList } from './pages';
import { get, isUnimplemented, type KubernetesClient, type KubernetesRequest } from './requests';

const pageSizes = [0, 1, 3, 3, 500, 500];
/** Maximum number of revisions by which a read at a past revision goes back. */
const REVISIONS_BACK_MAX = 300;
const FUTURE_OFFSET = 1_000_000;
/** If streaming is unsupported, retry it after this many lists: the store may get upgraded. */
const LISTS_BEFORE_RETRY = 200;

export class ObjectReader implements KubernetesClient {
  private pages: PagedList | undefined;
  private revision = 0;
  private listsUntilRetry = 0;

  constructor(private readonly draw: Draw) {}

  next(): KubernetesRequest {
    const { draw, revision } = this;
    const page = this.pages?.next();
    if (page !== undefined) return page;
    this.pages = undefined;
    const resource = pick(draw, resources);
    const { key, end } = resourceRange(resource);
    const future = { end, limit: 500, revision: revision + FUTURE_OFFSET };
    const past = (): number => Math.max(1, revision - draw(REVISIONS_BACK_MAX));
    const request = weighted<() => KubernetesRequest>(draw, [
      [8, () => this.list()],
      [revision > 0 ? 3 : 0, () => this.list(past())],
      [revision > 0 ? 1 : 0, () => op.range(key, future)],
      [3, () => get(absentKeyOf(resource))],
      [1, () => op.range(key, { end, countOnly: true })],
      [revision > 0 ? 1 : 0, () => get(drawObject(draw, 1).key, past())],
      [1, () => op.range(HEALTH_KEY)],
    ]);
    return request();
  }

  observe({ f }: KubernetesRequest, completion: RecordedCompletion): void {
    if (completion.type === 'ok') this.revision = Math.max(this.revision, completion.rev ?? 0);
    if (f === 'rangeStream' && isUnimplemented(completion)) {
      this.listsUntilRetry = LISTS_BEFORE_RETRY;
    }
    if (this.pages?.observe(completion) === false) this.pages = undefined;
  }

  private list(revision = 0): KubernetesRequest {
    const { draw } = this;
    // Since 1.37, only the pages of a list with a selector are not streamed.
    const isStream = this.listsUntilRetry === 0 && draw(2) === 0;
    if (this.listsUntilRetry > 0) this.listsUntilRetry -= 1;
    const interval = draw(8) === 0 ? namespaceRange : resourceRange(pick(draw, resources));
    const limit = pick(draw, pageSizes);
    const restLimit = draw(4) === 0 ? 0 : limit;
    this.pages = new PagedList({ interval, limit, restLimit, isStream, revision });
    return this.pages.next()!;
  }
}
