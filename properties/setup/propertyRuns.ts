/** Reads the variables that select the cases of whole-cluster properties. */

/** Returns the number of cases. PROPERTY_RUNS overrides the default. */
export function propertyRuns(defaultRuns: number): number {
  return positiveInteger('PROPERTY_RUNS') ?? defaultRuns;
}

/** Returns the number of the only case to run, from 1, if PROPERTY_CASE sets it. */
export function propertyCase(): number | undefined {
  return positiveInteger('PROPERTY_CASE');
}

function positiveInteger(name: string): number | undefined {
  const text = process.env[name];
  if (text === undefined || text === '') return undefined;
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error(`${name} is '${text}'; expected a positive integer`);
}
