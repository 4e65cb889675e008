const { writeFileSync } = require('node:fs');
const library = require('raft-crucible');
const { linearizabilityMatchers } = require('raft-crucible/matcher');
const { crucible } = require('./crucible');

const { checkLinearizable, explainFailure, HistoryRecorder, models } = library;
expect.extend(linearizabilityMatchers);

function writeAndRead(result) {
  let now = 0;
  const recorder = new HistoryRecorder({ clock: () => ++now });
  const write = recorder.invoke({ process: 0, f: 'write', key: 'x', value: 1 });
  recorder.complete(write, { type: 'ok', value: 1 });
  const read = recorder.invoke({ process: 1, f: 'read', key: 'x' });
  recorder.complete(read, { type: 'ok', value: result });
  return recorder.history();
}

test('a recorded history is checked and explained', () => {
  expect(writeAndRead(1).operations).toBeLinearizable(models.register());
  const { operations } = writeAndRead(null);
  expect(checkLinearizable(operations, models.register()).verdict).toBe('fail');
  expect(explainFailure(operations, models.register()).counterexamples).toHaveLength(1);
});

test('a custom model is checked', () => {
  const step = (state, { f, input, output }) =>
    f === 'write' ? input : output === state ? state : library.ILLEGAL;
  const model = { name: 'cell', init: () => null, step };
  const verdicts = [1, 2].map((result) => checkLinearizable(writeAndRead(result), model).verdict);
  expect(verdicts).toEqual(['ok', 'fail']);
});

test.each([
  [1, 0, 'ok'],
  [null, 1, 'fail'],
])('check exits on a read of %s with %s', (result, status, verdict) => {
  writeFileSync('history.jsonl', [...library.encodeHistory(writeAndRead(result))].join(''));
  const run = crucible(['check', '--json', '--model', 'register', 'history.jsonl']);
  expect(run.status).toBe(status);
  expect(JSON.parse(run.stdout)).toMatchObject({ verdict });
});
