import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Browser, Locator, Page } from 'playwright-core';

import { sampled } from '../../../properties/setup/sample';
import type { FaultRecord, Operation } from '../../../src/history';
import type { RunReport } from '../../result/runReport';
import { sampleReport } from '../../result/testing';
import { writeHtml } from '../html/html';
import { failingRun, passingRun } from '../html/testing';
import { chromiumPath, launchBrowser, openRunPage, type OpenedPage } from './testing';

const OPERATION_COUNT = 100_000;
const SECONDS = 600;

/** A long run: twenty clients, five faults, memory of three members. */
function longReport(): RunReport {
  const operations = Array.from({ length: OPERATION_COUNT }, (_, i): Operation => {
    const call = (i / OPERATION_COUNT) * SECONDS * 1e9;
    const latency = (1 + ((i * 7_919) % 97) / 10) * 1e6 * (i % 1_000 < 40 ? 30 : 1);
    const outcome = i % 211 === 0 ? 'info' : i % 53 === 0 ? 'fail' : 'ok';
    return {
      id: i,
      process: i % 20,
      f: i % 3 === 0 ? 'write' : 'read',
      key: `k${i % 5}`,
      input: i,
      output: i,
      call,
      outcome,
      member: `m${1 + (i % 3)}`,
      return: outcome === 'info' ? Infinity : call + latency,
      ...(outcome === 'fail' ? { error: 'unavailable: no leader' } : {}),
    };
  });
  const kinds = ['kill leader', 'partition minority', 'power failure all', 'delay 50 ms all'];
  const colours = ['#d1495b', '#2e86ab', '#6b2d5c', '#3c9d8f'];
  const faults = kinds.flatMap((fault, i): FaultRecord[] =>
    (['inject', 'injected', 'heal', 'healed'] as const).map((phase, k) => {
      return { fault, phase, targets: ['m1'], time: (60 + i * 130 + k * 10) * 1e9 };
    }),
  );
  const sampleSeconds = Array.from({ length: 600 }, (_, i) => i);
  return {
    ...sampleReport(),
    faults: kinds.map((name, i) => ({ name, label: name, colour: colours[i]!, count: 1 })),
    series: [
      {
        title: 'Anonymous memory of the members',
        unit: 'MiB',
        history: 'long',
        seconds: sampleSeconds,
        lines: ['m1', 'm2', 'm3'].map((label, k) => {
          return { label, values: sampleSeconds.map((i) => 90 + k * 20 + (i % 60)) };
        }),
      },
    ],
    histories: [{ name: 'long', history: { meta: { name: 'long' }, operations, faults } }],
    notes: [JSON.stringify(JSON.stringify({ fault: 'x'.repeat(200) }))],
  };
}

/** The subset of the browser's canvas API that this test uses; DOM types are not loaded. */
interface Canvas {
  readonly width: number;
  readonly height: number;
  getContext(kind: '2d'): {
    getImageData(x: number, y: number, width: number, height: number): { data: Uint8Array };
  };
}

interface Box {
  getBoundingClientRect(): { readonly top: number };
}

const HEIGHT = 800;
const NAVIGATION_HEIGHT = 44;

let browser: Browser;
let directory: string;
let opened: OpenedPage | undefined;

interface View {
  readonly width?: number;
  readonly colorScheme?: 'light' | 'dark';
  readonly fragment?: string;
  readonly javaScriptEnabled?: boolean;
}

async function open(run: string, { width = 1280, fragment, ...rest }: View = {}): Promise<Page> {
  const options = { viewport: { width, height: HEIGHT }, ...rest };
  opened = await openRunPage(browser, join(directory, `${run}.html`), options, fragment);
  return opened.page;
}

/** Waits until the top of the element is in the window, and not behind the navigation bar. */
async function expectOnScreen(locator: Locator): Promise<void> {
  await locator.waitFor();
  await locator.page().waitForFunction(
    ([element, min, max]) => {
      const { top } = (element as unknown as Box).getBoundingClientRect();
      return top >= min && top < max;
    },
    [await locator.elementHandle(), NAVIGATION_HEIGHT, HEIGHT] as const,
  );
}

function openDetails(page: Page): Promise<readonly string[]> {
  return page.evaluate(`[...document.querySelectorAll('details[open]')].map(({ id }) => id)`);
}

/** Counts the distinct colours of each canvas; an empty canvas has one. */
function coloursOf(page: Page): Promise<readonly number[]> {
  return page.$$eval('#pictures canvas', (canvases) =>
    canvases.map((canvas) => {
      const typedCanvas = canvas as unknown as Canvas;
      const { width, height } = typedCanvas;
      const { data } = typedCanvas.getContext('2d').getImageData(0, 0, width, height);
      const colours = new Set<number>();
      for (let i = 0; i + 3 < data.length; i += 4 * 7) {
        colours.add((data[i]! << 16) | (data[i + 1]! << 8) | data[i + 2]!);
      }
      return colours.size;
    }),
  );
}

function testFirstScreen(width: number): void {
  it('shows the result, the navigation and the numbered findings on the first screen', async () => {
    const page = await open('failing', { width });
    expect(await page.title()).toBe('etcd 3.4.23: 4 findings · verify etcd');
    expect(await page.innerText('h1')).toBe('etcd 3.4.23: 4 findings');
    const entries = await page.locator('ol.causes li').all();
    const labels = await Promise.all(entries.map((entry) => entry.innerText()));
    expect(labels.map((label) => label.split('\n').slice(0, 2).join(' '))).toEqual([
      '1 data',
      '2 reads',
      '3 events',
      '4 api',
    ]);
    for (const entry of [page.locator('nav'), ...entries]) await expectOnScreen(entry);
  });

  it('collapses everything but the first finding', async () => {
    const page = await open('failing', { width });
    expect(await openDetails(page)).toEqual(['counterexample-requests']);
    expect(await page.isVisible('#property-alive')).toBe(false);
  });

  it('shows the timeline of a passing run on the first screen', async () => {
    const page = await open('passing', { width });
    expect(await page.innerText('h1')).toBe('etcd 3.4.23: passed');
    expect(await page.locator('nav a').allInnerTexts()).toEqual(['Timeline', 'Checks', 'Run']);
    expect(await openDetails(page)).toEqual([]);
    await expectOnScreen(page.locator('.timeline'));
  });

  it.each(['failing', 'long'])('does not scroll sideways with all of %s open', async (run) => {
    const page = await open(run, { width });
    await page.evaluate(`for (const box of document.querySelectorAll('details')) box.open = true`);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
    const lastLink = (await page.locator('nav a').last().boundingBox())!;
    expect(lastLink.x + lastLink.width).toBeLessThanOrEqual(width);
  });
}

function testLinks(width: number): void {
  it('reaches every section with one click, from wherever the reader is', async () => {
    const page = await open('failing', { width });
    for (const name of ['Run', 'Timeline', 'Notes', 'Checks', 'Findings']) {
      expect((await page.locator('nav').boundingBox())!.y).toBeGreaterThanOrEqual(0);
      await page.locator('nav a', { hasText: name }).click();
      await expectOnScreen(page.locator('h2', { hasText: name }));
      await page.locator('nav a[aria-current=true]', { hasText: name }).waitFor();
    }
  });

  it('opens a finding from the list, also after the reader has closed it', async () => {
    const page = await open('failing', { width });
    for (let round = 0; round < 2; round++) {
      await page.click('ol.causes a[href="#finding-3"]');
      await expectOnScreen(page.locator('#finding-3 dl'));
      await page.click('#finding-3 > details > summary');
      expect(await page.isVisible('#finding-3 dl')).toBe(false);
    }
  });

  it.each([
    ['counterexample-kv/revisions', 'went back'],
    ['finding-3', 'events went back'],
    ['property-alive', 'No member ends'],
    ['checks-skipped', 'no clock faults'],
  ])('opens the target of the fragment #%s', async (id, text) => {
    const page = await open('failing', { width, fragment: `#${encodeURIComponent(id)}` });
    const target = page.locator(`[id="${id}"]`);
    await expectOnScreen(target);
    expect(await target.innerText()).toContain(text);
  });

  it("zooms to a finding's operation in the timeline of its workload, and leads back", async () => {
    const page = await open('failing', { width });
    await page.click('[data-history=register]');
    await page.getByLabel('timeline of finding 2').click();
    await expectOnScreen(page.locator('.marker .tag:visible'));
    expect(await page.innerText('[data-history][aria-pressed=true]')).toBe('kv');
    expect(await page.innerText('#range')).toBe('3.9800 s to 4.0300 s');
    await page
      .locator('.details:visible', { hasText: /read k0\s*→ stale.*operation 40 /s })
      .waitFor();

    // The operation starts at two fifths of the visible range, in the row of client 0.
    const picture = (await page.locator('.timeline:visible').boundingBox())!;
    const marker = (await page.locator('.marker:visible').boundingBox())!;
    const expectedX = picture.x + 68 + 0.4 * (picture.width - 68 - 18);
    expect(Math.abs(marker.x + marker.width - expectedX)).toBeLessThan(1);

    await page.click('.place:visible a');
    await expectOnScreen(page.locator('#finding-2 dl'));
  });

  it('links a finding without a timeline to its trace', async () => {
    const page = await open('failing', { width });
    await page.getByLabel('trace of finding 4').click();
    await expectOnScreen(page.locator('#finding-4 .culprit'));
    expect(await page.locator('#finding-4 a[href^="#timeline"]').count()).toBe(0);
  });
}

function testMarks(): void {
  it('marks the time of a watch response, until another workload is selected', async () => {
    const page = await open('failing', { fragment: '#timeline-watch-ordered' });
    await expectOnScreen(page.locator('.marker .tag:visible'));
    expect(await page.innerText('#range')).toBe('2.250 s to 2.750 s');
    expect(await page.innerText('.details:visible')).toContain('watch w received revision 7');
    await page.click('[data-history=kv]');
    await page.locator('.marker:visible').waitFor({ state: 'detached' });
    expect(await page.locator('.place:visible').count()).toBe(0);
  });

  it('ignores a fragment that names nothing', async () => {
    const page = await open('failing', { fragment: '#%E0%A4%A' });
    expect(await openDetails(page)).toEqual(['counterexample-requests']);
  });

  it.each(['light', 'dark'] as const)('highlights the step in %s mode', async (colorScheme) => {
    const page = await open('failing', { colorScheme });
    const stylesOf = (selector: string, name: string): Promise<readonly string[]> =>
      page.evaluate(
        `[...document.querySelectorAll('${selector}')].map((one) => getComputedStyle(one).${name})`,
      );
    const [before, offending, ...after] = await stylesOf('#trace-1 li', 'backgroundColor');
    expect([before, ...after]).not.toContain(offending);
    expect(await page.innerText('#trace-1 .culprit')).toBe('m1: get "a" -> no keys offending step');
    // Data has a colour of its own, reads and events share one, and the API has a third.
    expect(new Set(await stylesOf('ol.causes .pill', 'backgroundColor')).size).toBe(3);
  });

  it('shows the findings and opens them without JavaScript', async () => {
    const page = await open('failing', { javaScriptEnabled: false });
    await page.click('#finding-2 > details > summary');
    expect(await page.isVisible('#finding-2 .culprit')).toBe(true);
  });

  it.each(['light', 'dark'] as const)('draws 100,000 operations in %s mode', async (scheme) => {
    const page = await open('long', { colorScheme: scheme });
    const colours = await coloursOf(page);
    // The canvases show the faults, the timeline, throughput, latency and memory.
    expect(colours).toHaveLength(5);
    for (const count of colours) expect(count).toBeGreaterThan(5);
    await page.getByText('Injected faults (4)').click();
    const text = await page.innerText('body');
    for (const words of ['100,000', 'kill leader', 'power failure all', 'memory']) {
      expect(text).toContain(words);
    }
  });
}

describe('the page of a run in a browser', () => {
  if (chromiumPath === undefined) {
    it.todo('skipped: no chromium on PATH');
    return;
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-page-'));
    const runs = {
      failing: { ...failingRun(), notes: ['a note'] },
      passing: passingRun(),
      long: longReport(),
    };
    for (const [name, report] of Object.entries(runs)) {
      writeFileSync(join(directory, `${name}.html`), writeHtml(report));
    }
    browser = await launchBrowser();
  });

  afterEach(async () => {
    await opened?.page.close();
    expect(opened?.problems).toEqual([]);
  });

  afterAll(async () => {
    await browser.close();
    rmSync(directory, { recursive: true, force: true });
  });

  sampled(1, describe).each([1280, 390])('at a width of %i px', (width) => {
    testFirstScreen(width);
    testLinks(width);
  });

  testMarks();
});
