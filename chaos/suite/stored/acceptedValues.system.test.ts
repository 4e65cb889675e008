/** Tests the detection of a member that accepts an edge-case value and then misuses it. */
import { runWithDefect } from '../testing/plants';
import { acceptedValueSituations } from './acceptedValues';

it.each([
  {
    name: 'stored-leases',
    defect: 'cannot revoke a lease with a negative id',
    first: "if (command.kind === 'leaseRevoke' && command.id < 0n) command.id = 99n;",
    actual: '"of -9223372036854775808" still exists',
  },
  {
    name: 'stored-alarms',
    defect: 'disarms only its own alarms',
    first:
      "if (command.kind === 'alarm' && !command.raised) command.alarm.memberId = this.memberId;",
    actual: 'an alarm of member 0',
  },
  {
    name: 'stored-permissions',
    defect: 'extends a permission to the end of an empty range',
    first: `const { permission } = command.request ?? {};
      if (permission?.key === 'b') permission.rangeEnd = 'c';`,
    actual: 'served',
  },
])(
  'the test $name detects a member that $defect',
  async ({ name, first, actual }) => {
    const plant = {
      module: 'server/assembly/memberBackend',
      className: 'MemberBackend',
      method: 'propose',
      first: `const command = given[0].command ?? given[0]; ${first}`,
    };
    const situation = acceptedValueSituations.find((test) => test.name === name)!;
    expect(await runWithDefect(plant, situation)).toMatchObject({ verdict: 'fail', actual });
  },
  120_000,
);
