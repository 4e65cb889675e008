/** The built-in round trips replace keys and users, so they must never reach a live cluster. */
import { Unsupported, type Stage } from '../../stage';
import { findLeaks, wholeScope } from './builtIn';

test('endpoints get no request, even if the run has them to itself', async () => {
  const connect = jest.fn();
  const cluster = { description: { target: 'endpoints', isOwn: true }, access: {} };
  const stage = { cluster, connect } as unknown as Stage;
  await expect(findLeaks(stage, wholeScope, { hasShortLog: false })).rejects.toThrow(Unsupported);
  expect(connect).not.toHaveBeenCalled();
});
