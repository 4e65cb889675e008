import type { FileCall } from '../../../cluster/targets/intercepted';
import { createsFile, isLogCall, Phases } from './phases';

const calls = [
  'sync db',
  'create wal/1.tmp',
  'write db',
  'create copy',
  'write copy',
  'sync wal/1.wal',
  'write copy',
  'rename db',
];

function phasesIn(
  texts: readonly string[],
  begins: (call: FileCall) => boolean,
): readonly string[] {
  const phases = new Phases(begins);
  return texts.filter((text) => {
    const [call, file] = text.split(' ');
    return phases.add({ call, file } as FileCall);
  });
}

it('a copy begins with its new file, and the log does not divide its phases', () => {
  expect(phasesIn(calls, createsFile)).toEqual(['create copy', 'write copy', 'rename db']);
});

it('ordinary writes are no proof of a copy', () => {
  expect(phasesIn(calls.slice(0, 3), createsFile)).toEqual([]);
});

it('an operation in place begins only after its log entry', () => {
  expect(phasesIn(['sync db', 'write wal/1.wal', 'write db'], isLogCall)).toEqual(['write db']);
});
