/** Errors that end a wait, and with it a test, before there is a verdict. */

/** A step that the test depends on did not succeed: the test is inconclusive. */
export class Undecided extends Error {
  override readonly name = 'Undecided';
}

/** The reason of a test's signal when the deadline of the run is near. */
export class OutOfTime extends Error {
  constructor() {
    super('more time is needed (--minutes)');
  }
}
