import { HistoryRecorder } from '../../src/history';
import { precedingRequest } from './lastRequests';

it.each([
  ['the first request without a response', 'm2', 'a'],
  ['no request from before the restart of the member', 'm1', 'b'],
])('a hang is blamed on %s', (_, restarted, key) => {
  let now = 0;
  const recorder = new HistoryRecorder({ clock: () => ++now });
  const send = (process: number, name: string) =>
    recorder.invoke({ process, f: 'put', key: name, value: { value: '1' }, member: 'm1' });
  send(0, 'a');
  recorder.fault({ fault: 'restart', phase: 'healed', targets: [restarted] });
  send(1, 'b');
  send(2, 'c');
  expect(precedingRequest(recorder.history(), 'm1', now)?.key).toBe(key);
});
