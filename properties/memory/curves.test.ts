import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { judgeEntrySize, judgeMemory, type MemorySample } from '../../models/memory';
import { MIB } from '../../src/base/helpers/sizes';

/**
 * Reads a CSV file of measured curves. They come from etcd 3.4.23 (a: one key overwritten, b: one
 * big key versus split keys, g: catch-up window varied) and from a prototype byte-bounded log (h).
 */
function readCsv(name: string): readonly (readonly string[])[] {
  const text = readFileSync(join(__dirname, 'testdata', name), 'utf8');
  return text
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(','));
}

const curves = new Map<string, MemorySample[]>();
for (const [name, written, anon] of readCsv('curves.csv')) {
  const samples = curves.get(name!) ?? [];
  curves.set(name!, samples);
  samples.push({ writtenBytes: Number(written), anonBytes: Number(anon) });
}

function curve(name: string): readonly MemorySample[] {
  const samples = curves.get(name);
  if (samples === undefined) throw new Error(`there is no curve ${name}`);
  return samples;
}

const verdicts = readCsv('verdicts.csv').map((row) => {
  const [name, warm, budget, , slope, , , growth, , cap, , overall] = row;
  return {
    name: name!,
    budget: Number(budget),
    slope,
    growth: growth!.toLowerCase(),
    warmUpBytes: Number(warm) * MIB,
    levelMaxBytes: Number(cap) * MIB,
    overall: { PASS: 'ok', FAIL: 'fail', INCONCLUSIVE: 'unknown' }[overall!],
  };
});

describe('the bounded-memory check on memory curves measured on real stores', () => {
  it.each(verdicts.map((row) => [row.name, row.budget, row] as const))(
    'gives the expected verdict for curve %s, using the first %s GiB written',
    (name, budget, expected) => {
      const { warmUpBytes, levelMaxBytes, growth, overall, slope } = expected;
      // The CSV rounds the GiB written in a full curve to two decimals, so allow for that.
      const budgetBytes = (budget === 1.25 ? budget : budget + 0.01) * 1024 * MIB;
      const result = judgeMemory(curve(name), { warmUpBytes, budgetBytes, levelMaxBytes });
      expect({ growth: result.growth, verdict: result.verdict }).toEqual({
        growth,
        verdict: overall,
      });
      // The expected slopes were computed from 60 samples per curve, but still agree to about 1%.
      if (slope !== '') expect(Math.abs(result.estimate!.slope - Number(slope))).toBeLessThan(0.03);
    },
  );

  it("detects the leader's memory growing while a follower stalls in a snapshot transfer", () => {
    const rows = readCsv('stalledFollower.csv');
    const excessMemory = (phase: string, leader: number, other: number): readonly MemorySample[] =>
      rows
        .filter(([name]) => name === phase)
        .map((row) => ({
          writtenBytes: Number(row[1]),
          anonBytes: Number(row[leader]) - Number(row[other]),
        }));
    const judge = (samples: readonly MemorySample[]) => judgeMemory(samples, { warmUpBytes: 0 });
    // Columns: phase, bytes, m1 (which is stopped), m2 (healthy), m3 (the leader).
    const [healthy, leader] = [3, 4];
    const stalledResult = judge(excessMemory('midsnap_stopped', leader, healthy));
    expect(stalledResult.growth).toBe('grows');
    expect(stalledResult.estimate!.slope).toBeGreaterThan(1.8);
    expect(judge(excessMemory('before', leader, healthy)).growth).toBe('flat');
  });

  it('detects that a log limited by entry count uses more memory for larger entries', () => {
    expect(judgeEntrySize(curve('h_bytes_1024'), curve('h_bytes_1048576')).verdict).toBe('ok');
    const merged = judgeEntrySize(curve('b4_split1_P1000'), curve('b1_merged_P1000'), {
      samplesMin: 6,
    });
    expect(merged).toMatchObject({ verdict: 'fail' });
    expect(merged.ratio).toBeGreaterThan(8);
    expect(judgeEntrySize([], curve('b1_merged_P1000')).verdict).toBe('unknown');
  });
});
