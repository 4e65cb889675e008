/** Makes the tests that install packages from the registry independent of new releases. */

const RELEASED_BEFORE = '2027-01-07';

/**
 * Flags for `npm install` that pin indirect dependencies too, as a lock file would.
 * NEWEST_PACKAGES=1 lifts the pin, for the nightly job.
 */
export const pinFlags: readonly string[] =
  process.env['NEWEST_PACKAGES'] === '1' ? [] : [`--before=${RELEASED_BEFORE}`];
