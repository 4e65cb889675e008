/**
 * Lets the leak check go on after a request has crashed a member. It needs a new cluster for that,
 * because a member that restarts would apply the same entry of its log again.
 */
import { MemberCrash, type Stage, type TestContext } from '../../stage';
import type { Call } from '../sampleCalls/allCalls';

/** Each further cluster repeats the survey of the calls, which takes many seconds. */
const FATAL_FORMS_MAX = 8;

/** A member has crashed while the store had no other request than this one and its undoing. */
export class FatalForm extends MemberCrash {
  constructor(readonly form: Call) {
    super(`a member crashed after ${describeForm(form)}`);
  }
}

export function describeForm({ rpc, name }: Call): string {
  return name === '' ? rpc.name : `${rpc.name} (${name})`;
}

/** Runs a check until no form crashes a member. The first stage gets the crashes of all others. */
export async function withoutFatalForms<Result>(
  first: Stage,
  startCluster: TestContext['startCluster'],
  check: (stage: Stage, fatalForms: readonly Call[]) => Promise<Result>,
): Promise<Result> {
  const fatalForms: Call[] = [];
  let stage = first;
  for (;;) {
    try {
      return await check(stage, fatalForms);
    } catch (error) {
      if (!(error instanceof FatalForm) || fatalForms.length >= FATAL_FORMS_MAX) throw error;
      fatalForms.push(error.form);
      // The report has the trace of the first stage only, and must say what was left out.
      const notice = `${error.message}, so a new cluster is checked without it`;
      first.note(notice);
      first.options.onNotice?.(notice);
      await stage.close();
    } finally {
      if (stage !== first) first.adoptCrashes(stage);
    }
    stage = await startCluster(`${first.options.name}-${fatalForms.length + 1}`);
  }
}
