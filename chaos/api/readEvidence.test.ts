/** Tests which histories show that a loss at a fault would have been noticed. */
import { HistoryRecorder, models, type Model } from '../../src';
import { findCustomGap } from './readEvidence';

/**
 * A script has steps such as `put 1` or `get=1` on one key. `+` joins the operations of a step, `?`
 * marks one without a response, `|` is a fault, and `||` a restart of all members.
 */
function gapOf(name: keyof typeof models, script: string): string | undefined {
  let now = 0;
  const recorder = new HistoryRecorder({ clock: () => ++now });
  const steps = new Map<number, number>();
  const faults = script.split(', ').flatMap((step, process) => {
    const moment = { time: ++now };
    const coldStart = step === '||' ? moment : undefined;
    if (step.startsWith('|'))
      return { name: step, start: now, moments: [moment], coldStart, hitsAll: false };
    for (const text of step.split('+')) {
      const [, f = '', input = 'null', output = 'null'] = /(\w+)(?: (\d))?(?:=(.*))?/.exec(text)!;
      const id = recorder.invoke({ process, f, key: 'x', value: JSON.parse(input) });
      if (!text.endsWith('?')) recorder.complete(id, { type: 'ok', value: JSON.parse(output) });
      steps.set(id, process);
    }
    return [];
  });
  return findCustomGap(recorder.history(), models[name]() as Model<unknown>, steps, faults);
}

it.each<[keyof typeof models, string, string]>([
  ['kv', 'put 1, get=1', 'get, put 1'],
  ['kv', 'put 1, ||, get=1', 'put 1, ||, put 2, get=2'],
  ['kv', 'put 1, |, put 2, get=2', 'put 1+get=1, |, put 2+get=2'],
  ['kv', 'put 1, ||, get=1, ||, put 2, get=2', 'put 1, ||, get=1, ||, put 2'],
  ['sequential', 'put 1, |, get=1', 'put 1, |, get'],
  ['set', 'add 1, |, contains 1=true', 'add 1, |, contains 2=false'],
  ['setFull', 'add 1, |, read=[1]', 'add 1, read=[1], |, add 2'],
  ['queue', 'enqueue 1, ||, dequeue=1', 'enqueue 1, dequeue=1, ||, dequeue'],
  ['lock', 'acquire+release, |, acquire+release', 'acquire+release, |'],
  ['answeringCounter', 'add 1=1, ||, add 1?, read=1', 'read=0, ||, add 1=1'],
])('the model %s has evidence in "%s", but not in "%s"', (name, enough, tooLittle) => {
  expect(gapOf(name, enough)).toBeUndefined();
  expect(gapOf(name, tooLittle)).toBeDefined();
});
