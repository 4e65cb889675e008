import { accessRejection } from './accessChecks';
import { noAccessControl } from './accessState';
import { withLogin } from './localChecks';

describe('a member that has not heard of any user', () => {
  it.each([
    { kind: 'leaseRevoke', id: 1n },
    { kind: 'compact', request: { revision: 1, physical: false } },
  ] as const)("does not pass a client's $kind off as its own", (command) => {
    const proposed = withLogin(noAccessControl, command, undefined);
    const enabled = { ...noAccessControl, isEnabled: true, revision: 3 };
    expect(accessRejection(enabled, proposed, () => [])?.message).toContain('user name is empty');
    expect(accessRejection(noAccessControl, proposed, () => [])).toBeUndefined();
  });
});
