/** How many cases the properties of whole clusters try. The nightly job raises PROPERTY_RUNS. */
export function propertyRuns(usual: number): number {
  const text = process.env['PROPERTY_RUNS'];
  if (text === undefined || text === '') return usual;
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error(`PROPERTY_RUNS is '${text}'; expected a positive integer`);
}
