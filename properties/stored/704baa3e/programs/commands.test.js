const { writeFileSync } = require('node:fs');
const { crucible } = require('../../b87e489/programs/crucible');

test('replay runs a plan on the target that follows it', () => {
  const steps = [{ f: 'put', key: 'a', value: { value: '1' } }, { f: 'compare' }];
  const plan = { format: 'raft-crucible plan 1', cluster: { members: 1 }, steps };
  writeFileSync('put.json', JSON.stringify(plan));
  const result = crucible(['replay', 'put.json', 'reference', '--out', 'runs']);
  expect(result).toMatchObject({ status: 0 });
});

test('--help-all lists the uncommon flags', () => {
  const { status, stdout } = crucible(['serve', '--help-all']);
  expect(stdout).toContain('--snapshot-count');
  expect(status).toBe(0);
});
