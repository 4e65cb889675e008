/** Tests what a series of reruns proves. */
import { confirmationStateOf, type Recurrence } from './confirmation';

it.each<[readonly Recurrence[], string]>([
  [[], 'again'],
  [[false], 'again'],
  [[false, true], 'alone'],
  [[false, true, false], 'alone'],
  [[false, true, false, true], 'confirmed'],
  [[false, false, true, true], 'dismissed'],
  [[true, undefined, false], 'dismissed'],
  [[false, true, undefined, undefined], 'open'],
])('the reruns %j of an outage with two tries give %s', (recurrences, state) => {
  expect(confirmationStateOf({ reruns: ['again', 'alone'], triesMax: 2 }, recurrences)).toBe(state);
});
