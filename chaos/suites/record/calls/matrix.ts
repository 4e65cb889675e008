/**
 * Says which forms of the calls are sent in which settings. The whole product is too large, so
 * every valid form meets each caller, way and state, and the ordinary forms meet most pairs.
 */
import type { Part } from '../facts';
import { CallRecorder, type Round } from './callRecorder';
import { callers, logins, namesIn, states, ways, type Setting, type State } from './settings';

const allCallers = namesIn(callers).filter((caller) => caller !== 'laggard');
const allWays = [undefined, 'follower', 'learner', 'gateway', 'proxy'] as const;

const validForms = (setting: Setting): Round => ({
  setting,
  kinds: ['ordinary', 'option', 'boundary'],
});
/** Only code that parses a request may treat a malformed one in a way of its own. */
const everyForm = (setting: Setting): Round => ({
  setting,
  kinds: ['ordinary', 'option', 'boundary', 'malformed'],
});
const ordinaryForms = (setting: Setting): Round => ({ setting, kinds: ['ordinary'] });

function partOf(name: string, ...rounds: readonly Round[]): Part {
  return {
    name: `calls ${name}`.trim(),
    record: (recording, context) => new CallRecorder(recording, context, rounds).record(),
  };
}

/** Pairs each caller and way with a state. Each shift gives a caller another way. */
function pairsIn(state: State, shift: number): Part {
  const rounds = allCallers.map((caller, i) => {
    const way = allWays[(i + shift) % allWays.length];
    // Without a quorum, the former leader is a follower, and the other voter is down.
    return ordinaryForms({
      state,
      caller,
      way: state === 'noQuorum' && way === 'follower' ? undefined : way,
    });
  });
  return partOf(`${states[state]}, by caller`, ...rounds);
}

/** A state may reject what a way would have let through, so these pairs get a healthy one too. */
function byCaller(way: Setting['way']): readonly Round[] {
  return (['nobody', 'guest', 'root'] as const).map((caller) => ordinaryForms({ way, caller }));
}

function loginPart(login: keyof typeof logins, ...some: readonly Setting['way'][]): Part {
  const others = some.map((way) => ordinaryForms({ login, caller: 'editor', way }));
  return partOf(
    logins[login],
    ordinaryForms({ login, caller: 'guest' }),
    ordinaryForms({ login, caller: 'root' }),
    ...others,
  );
}

export const plain: Part = { ...partOf('', everyForm({})), isEssential: true };
const afterPlain = (...parts: readonly Part[]): readonly Part[] =>
  parts.map((part) => ({ ...part, after: plain }));

/** Served writes cost most, so root and the follower meet every form only together with a state. */
export const basicCallParts: readonly Part[] = [
  plain,
  ...afterPlain(
    partOf(
      'by caller',
      ...allCallers.map((caller) =>
        (['forger', 'editor', 'root'].includes(caller) ? ordinaryForms : validForms)({ caller }),
      ),
    ),
  ),
].map((part) => ({ ...part, isLeading: true }));

/** The simplest settings come first, so that a change is named by the fewest conditions. */
export const otherCallParts = afterPlain(
  ...(['proxy', 'gateway'] as const).map((way) =>
    partOf(ways[way], everyForm({ way }), ...byCaller(way)),
  ),
  partOf(callers.editor, validForms({ caller: 'editor' })),
  partOf(
    'at other members',
    ordinaryForms({ way: 'follower' }),
    validForms({ way: 'learner' }),
    ...byCaller('follower'),
    ...byCaller('learner'),
  ),
  partOf(states.snapshot, validForms({ state: 'snapshot', way: 'follower' })),
  partOf(
    states.restart,
    ordinaryForms({ state: 'restart' }),
    validForms({ state: 'restart', caller: 'root' }),
  ),
  ...(['NOSPACE', 'CORRUPT', 'noQuorum'] as const).map((state) =>
    partOf(states[state], validForms({ state })),
  ),
  partOf(
    states.securedSnapshot,
    ...(['guest', 'reader'] as const).map((caller) =>
      ordinaryForms({ state: 'securedSnapshot', caller, way: 'follower' }),
    ),
  ),
  pairsIn('NOSPACE', 0),
  pairsIn('CORRUPT', 1),
  pairsIn('restart', 2),
  pairsIn('noQuorum', 4),
  loginPart('certificate', 'follower'),
  loginPart('jwt', 'gateway', 'proxy'),
  loginPart('bearer', 'gateway', 'proxy'),
  partOf(
    callers.laggard,
    ...([undefined, 'gateway'] as const).map((way) => ordinaryForms({ caller: 'laggard', way })),
  ),
  partOf(`${callers.laggard} ${logins.jwt}`, ordinaryForms({ caller: 'laggard', login: 'jwt' })),
  partOf(ways.peer, ordinaryForms({ way: 'peer' }), ...byCaller('peer')),
  partOf('with two options', { setting: {}, kinds: ['pair'] }),
);
