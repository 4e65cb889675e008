/**
 * Decides whether a failure needs no further work, because the other build has it too or an entry
 * of known.yaml accepts it. Each method records the failure in the register if it returns true.
 */
import { needsRepeat } from './confirmation';
import type { Investigation } from './investigation';
import type { TriageOptions } from './options';
import { needsPlan } from './otherBuild';
import type { Register, Source } from './register';

export class Acceptance {
  constructor(
    private readonly register: Register,
    private readonly options: Pick<TriageOptions, 'otherBuild'>,
  ) {}

  /** Records a failure that both builds have, unless it needs more work in spite of that. */
  byBuild({ builds, found, result }: Investigation, source: Source): boolean {
    if (builds?.outcome !== 'both') return false;
    if (needsPlan(this.options.otherBuild!, found.failure)) return this.register.countsAgain(found);
    this.register.addShared(result, source);
    return true;
  }

  /** Confirming a hang takes minutes, which a job would spend on the same defect in each run. */
  byCause({ found, result }: Investigation, source: Source): boolean {
    const { otherBuild } = this.options;
    const listed = otherBuild && (otherBuild.listed ?? []);
    return needsRepeat(found.failure) && this.register.addIfCauseIsAccepted(result, source, listed);
  }

  byName({ outcome, result }: Investigation, source: Source): boolean {
    return outcome === 'confirmed' && this.register.addIfAccepted(result, source);
  }
}
