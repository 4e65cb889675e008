/**
 * A Jest sequencer that starts the tiers with the longest test files first. Without cached timings
 * Jest sorts by file size, and the slowest file could end up running alone at the end.
 */
import Sequencer from '@jest/test-sequencer';

const tiers = ['system', 'long', 'process', 'pure'];

export default class LongestTiersFirst extends Sequencer {
  sort(tests) {
    const rank = ({ context }) => tiers.indexOf(context.config.displayName.name);
    return super.sort(tests).sort((a, b) => rank(a) - rank(b));
  }
}
