/**
 * Many tests try our own checks on planted defects, and take minutes for that. By default only a
 * fixed sample of them runs. With CASES=all the others run too, and `-t @all` selects only those.
 */
const TAG = '@all';

/** The variables that ask for even more cases imply CASES=all. */
const runsAll = ['CASES', 'MUTANTS', 'PAIRS'].some((name) => process.env[name] === 'all');

/** A function such as `it`, `describe` or the result of `it.each`. */
type Declare = (title: string, ...rest: never[]) => unknown;

/** Returns a `declare` whose tests are not in the sample: `beyondSample(it)(title, test)`. */
export function beyondSample<Declarer extends Declare>(declare: Declarer): Declarer {
  const declareIfAsked: Declare = (title, ...rest) =>
    runsAll
      ? declare(`${title} ${TAG}`, ...rest)
      : it.todo('skipped: tests beyond the sample need CASES=all');
  return declareIfAsked as Declarer;
}

/**
 * Declares cases of which the sample has up to `count`, at even distances from the first:
 * `sampled(2).each(cases)(title, test)`.
 */
export function sampled(
  count: number,
  { each }: Pick<jest.It, 'each'> = it,
): Pick<jest.It, 'each'> {
  const eachOfSample = (cases: readonly unknown[]): Declare => {
    const step = Math.ceil(cases.length / count);
    const sample = cases.filter((_, i) => i % step === 0);
    const others = cases.filter((_, i) => i % step !== 0);
    return (title, ...rest) => {
      (each(sample) as Declare)(title, ...rest);
      if (others.length > 0) beyondSample<Declare>(each(others))(title, ...rest);
    };
  };
  return { each: eachOfSample as unknown as jest.Each };
}
