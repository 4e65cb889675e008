/** The faults that a test plan can contain: built-in faults and the test's custom faults. */

import fc from 'fast-check';

import type { ValueArbitrary } from './arbitrary';
import { builtInFaults } from './builtInFaults';
import type { BuiltInFaultDefinition, FaultInjection } from './faultDefinition';
import type { FaultTarget } from './memberViews';
import { intendedName } from './intendedName';
import { TestMistake } from './testMistake';
import type { PlannedFault } from './plan';
import type { StoreEnvironment } from './storeEnvironment';

/** A custom fault. If it has `heal`, it stays active for a duration chosen by the plan. */
export interface OwnFault<Store> {
  readonly inject: (store: Store, argument: never) => unknown;
  readonly heal?: (store: Store, argument: never) => unknown;
  /** Generates the argument of `inject` and `heal`, such as a member id. Default: no argument. */
  readonly argument?: ValueArbitrary<unknown>;
}

/** Built-in fault names. All but `lost`, `doubled` and `late` need a store with members. */
export type BuiltInFault = keyof typeof builtInFaults;

export type Faults<Store> = Readonly<
  Record<string, boolean | OwnFault<Store> | ((store: Store) => unknown)>
>;

const builtInNames = Object.keys(builtInFaults);
const builtIns: Readonly<Record<string, BuiltInFaultDefinition>> = builtInFaults;

export class FaultTable<Store> {
  readonly arbitraries: Readonly<Record<string, ValueArbitrary<unknown>>>;
  /** Faults that the test enabled explicitly. */
  readonly explicitlyEnabled: readonly string[];
  /** Faults that a hand-written plan may use, including those that are never generated. */
  readonly names: readonly string[];
  /** The test's choices on top of the defaults. */
  readonly flags: Faults<Store>;

  constructor(
    private readonly faults: Faults<Store>,
    onByDefault: readonly BuiltInFault[],
  ) {
    const flags = { ...Object.fromEntries(onByDefault.map((name) => [name, true])), ...faults };
    for (const [name, fault] of Object.entries(flags)) {
      if (typeof fault === 'boolean' && !builtInNames.includes(name)) {
        const intended = intendedName(name, builtInNames);
        const hint = intended === undefined ? '' : `. Did you mean "${intended}"?`;
        throw new TestMistake(
          `"${name}" is not a built-in fault; those are ${builtInNames.join(', ')}${hint}`,
        );
      }
    }
    this.flags = flags;
    const enabled = Object.entries(flags).filter(([, fault]) => fault !== false);
    this.arbitraries = Object.fromEntries(enabled.map(([name]) => [name, argumentOf(name, flags)]));
    this.names = [...new Set([...Object.keys(faults), ...builtInNames])];
    this.explicitlyEnabled = Object.keys(faults).filter((name) => faults[name] !== false);
  }

  /** A test may have a custom fault of the same name. */
  isOutage(fault: string): boolean {
    return fault === 'outage' && typeof (this.faults[fault] ?? true) === 'boolean';
  }

  prepareInjection(
    { fault, argument, for: ms }: PlannedFault,
    world: StoreEnvironment,
    members: readonly FaultTarget[],
    store: Store,
    onFired: () => void,
  ): FaultInjection {
    const custom = this.faults[fault];
    if (custom === undefined || typeof custom === 'boolean') {
      const decoded = this.decodeArgument(fault, argument, members.length);
      return builtIns[fault]!.prepare(decoded, { world, members, ms, onFired });
    }
    const text = argument === null ? fault : `${fault}(${JSON.stringify(argument)})`;
    if (typeof custom === 'function') return { text, inject: () => custom(store) };
    const { inject, heal } = custom;
    return {
      text,
      inject: () => inject(store, argument as never),
      ...(heal === undefined ? {} : { heal: () => heal(store, argument as never) }),
    };
  }

  /** Decodes an argument to its readable form for a cluster with the given number of members. */
  decodeArgument(fault: string, argument: unknown, members: number): unknown {
    const custom = this.faults[fault];
    if (custom !== undefined && typeof custom !== 'boolean') return argument;
    const builtIn = builtIns[fault]!;
    if (members === 0 && builtIn.needsNoMembers !== true) {
      throw new TestMistake(
        `the fault "${fault}" targets members, but the store has none: start them with members()`,
      );
    }
    const decoded = typeof argument === 'number' ? builtIn.decode?.(argument, members) : undefined;
    if (builtIn.accepts(decoded ?? argument)) return decoded ?? argument;
    throw new TestMistake(
      `the fault "${fault}" needs an argument such as ${builtIn.example}, ` +
        `got ${JSON.stringify(argument)}`,
    );
  }
}

function argumentOf<Store>(name: string, settings: Faults<Store>): ValueArbitrary<unknown> {
  const fault = settings[name];
  if (typeof fault === 'object') return fault.argument ?? fc.constant(null);
  if (typeof fault === 'function') return fc.constant(null);
  return builtIns[name]!.arbitrary(settings);
}
