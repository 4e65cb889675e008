/** Proposes a command and returns its result, typed according to the kind of command. */
import { withLogin } from '../../kv/access/localChecks';
import {
  KvError,
  type Applied,
  type CommandResult,
  type LeaseResult,
  type Login,
  type Revision,
  type UserCommand,
} from '../../kv/types';
import { serviceRejections } from '../errors';
import type { ServiceContext } from './serviceContext';

type ResultOf<C extends UserCommand> = C['kind'] extends CommandResult['kind']
  ? Extract<CommandResult, { readonly kind: C['kind'] }>
  : LeaseResult;

export interface ProposalResult<C extends UserCommand> {
  readonly result: ResultOf<C>;
  /** Store revision after the command, as reported in the response header. */
  readonly revision: Revision;
  /** Revision of the store before the command. */
  readonly before: Revision;
}

/** Proposes a command whose request had `bytes` bytes. Throws KvError or NotServed. */
export async function proposeCommand<C extends UserCommand>(
  context: ServiceContext,
  command: C,
  bytes: number,
  login: Login | undefined,
): Promise<ProposalResult<C>> {
  const { backend, limits } = context;
  if (bytes > limits.requestBytesMax) throw serviceRejections.requestTooLarge();
  const applied = await backend.propose(withLogin(backend.access, command, login));
  return {
    result: resultOf(applied, command),
    revision: applied.revision,
    // A command creates at most one revision.
    before: applied.events.length > 0 ? applied.revision - 1 : applied.revision,
  };
}

function resultOf<C extends UserCommand>({ result }: Applied, { kind }: C): ResultOf<C> {
  if (result instanceof KvError) throw result;
  const expected = kind.startsWith('lease') ? 'lease' : kind;
  if (result.kind !== expected) {
    throw new Error(`a ${kind} command unexpectedly returned a ${result.kind} result`);
  }
  return result as ResultOf<C>;
}
