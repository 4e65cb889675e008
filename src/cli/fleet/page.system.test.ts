/** Tests in a browser that a failure's reproduce command is visible, even on a phone. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

import { fleetPage } from './page';
import { summarizeFleet } from './summary';

const EXECUTABLE_PATH = process.env['CHROMIUM'] ?? '/usr/bin/chromium';

const TIMESTAMP = '2030-01-01T00:00:00.000Z';
const COMMAND =
  'crucible verify --target etcd --runtime process --minutes 5 --seed 64a6fd8d46c0 --workload lock';
const traits = ['kill all', 'kill leader', 'partition minority', 'delay 50 ms all'];
const PAGE = fleetPage(
  summarizeFleet(
    [
      {
        job: 'a',
        build: '0.1.0-3014fe5',
        kind: 'verify',
        target: 'etcd',
        verdict: 'failed',
        worker: 'w',
        host: 'w',
        at: TIMESTAMP,
        seconds: 9,
        failures: [
          { promise: 'linearizable', title: 'Fresh', traits, times: 1, seed: '7', repeat: COMMAND },
        ],
      },
    ],
    [{ worker: 'w', host: 'w', build: '0.1.0-3014fe5', startedAt: TIMESTAMP, at: TIMESTAMP }],
    new Date('2030-01-01T01:00:00.000Z'),
  ),
);

if (!existsSync(EXECUTABLE_PATH)) {
  it.todo('skipped: no chromium on PATH');
} else {
  it('the fleet page shows the reproduce command on screens 390 and 1280 px wide', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-fleet-page-'));
    const browser = await chromium.launch({
      executablePath: EXECUTABLE_PATH,
      args: ['--no-sandbox'],
    });
    try {
      const file = join(directory, 'index.html');
      writeFileSync(file, PAGE);
      for (const width of [390, 1280]) {
        const tab = await browser.newPage({ viewport: { width, height: 900 } });
        await tab.goto(pathToFileURL(file).href);
        const box = await tab.locator('code').boundingBox();
        expect(box!.x).toBeGreaterThan(0);
        expect(box!.x + box!.width).toBeLessThan(width);
        expect(await tab.evaluate('document.documentElement.scrollWidth')).toBe(width);
      }
    } finally {
      await browser.close();
      rmSync(directory, { recursive: true });
    }
  });
}
