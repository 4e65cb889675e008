const { crucible } = require('../../b87e489/programs/crucible');

test('check asks whether cache_key is the key', () => {
  const file = `${__dirname}/cacheKey.jsonl`;
  const { status, output } = crucible(['check', file]);
  expect(output).toContain('--fields key=cache_key');
  expect(status).toBe(64);
  expect(crucible(['check', file, '--fields', 'key=cache_key']).status).toBe(0);
});

test('a plan may give each request a long deadline', () => {
  const plan = `${__dirname}/deadlines.plan.json`;
  expect(crucible(['chaos', 'explore', '--plan', plan, '--out', 'runs'])).toMatchObject({
    status: 0,
  });
});
