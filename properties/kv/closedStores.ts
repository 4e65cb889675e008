/** Closes a store at any moment, even mid-write. Its on-disk table must close exactly once. */
import fc from 'fast-check';
import { MemoryTables, OverlayStore, type StoreView } from '../../src/reference/kv';
import { assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'closedStores',
  sentence: 'Closing a store releases its table and all views of the table.',
};
const RUNS = 20;

const inputs = fc.record({
  steps: fc.array(fc.constantFrom('write', 'sync', 'written', 'view'), { maxLength: 15 }),
  /** Whether the views are released only after the store is closed. */
  releasesLate: fc.boolean(),
});

export const checkClosedStores = propertyCheck(claim, inputs, run, RUNS);

function run({ steps, releasesLate }: ValueOf<typeof inputs>): void {
  const pendingWrites: (() => void)[] = [];
  const table = new MemoryTables((written) => pendingWrites.push(written)).open();
  let closeCount = 0;
  const close = table.close.bind(table);
  table.close = () => {
    closeCount++;
    close();
  };
  const store = new OverlayStore(table);
  const views: StoreView[] = [];
  steps.forEach((step, i) => {
    if (step === 'write') store.batch([{ key: `${i}`, value: new Uint8Array(1) }]);
    else if (step === 'sync') store.sync(() => undefined);
    else if (step === 'written') pendingWrites.shift()?.();
    else views.push(store.view());
  });
  const releaseViews = (): void => {
    for (const view of views.splice(0)) view.release();
  };
  if (!releasesLate) releaseViews();
  store.close();
  while (pendingWrites.length > 0) pendingWrites.shift()!();
  releaseViews();
  while (pendingWrites.length > 0) pendingWrites.shift()!();
  assertSame('the number of times the table was closed', closeCount, 1);
}
