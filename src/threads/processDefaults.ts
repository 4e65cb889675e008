/** Default clock and heap probe for checks that run in this process. */

import type { BudgetOptions } from '../../models';
import { heapUse } from '../base/runtime/heapUse';

export const processDefaults: Pick<Required<BudgetOptions>, 'now' | 'heap'> = {
  now: () => performance.now(),
  heap: heapUse,
};
