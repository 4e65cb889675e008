import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { chromium, type Browser, type Page } from 'playwright-core';

import { modelNamed } from '../../../models';
import { kvHistory } from '../../../properties/checker/kvHistories';
import { readHistory, type History, type Operation } from '../../../src/history';
import { writeCheckPage } from './checkPage';

const EXECUTABLE_PATH = process.env['CHROMIUM'] ?? '/usr/bin/chromium';
const hasBrowser = existsSync(EXECUTABLE_PATH);

function pageOf(history: History, modelName: string): string {
  const model = modelNamed(modelName)!;
  const verdict = model.check(history);
  const picture = model.picture(history, verdict);
  return writeCheckPage({ title: 'a <history>', history, picture, rules: [] });
}

function sampleKvHistory(isFaulty: boolean): History {
  const operations = kvHistory({ seed: 3, clients: 8, operations: 300, keys: 4, isFaulty }).map(
    (operation) => ({ ...operation, call: operation.call * 1e6, return: operation.return * 1e6 }),
  );
  return { meta: {}, operations, faults: [] };
}

/** Clients alternate between writing and reading five keys; the last read is stale. */
function longHistory(count: number, clients: number): History {
  const operations = Array.from({ length: count }, (_, id): Operation => {
    const isRead = id % 10 >= 5;
    const value = isRead ? id - 5 : id;
    const output = isRead && id === count - 1 ? value - 10 : value;
    const call = id * 1e6;
    return {
      id,
      process: id % clients,
      f: isRead ? 'read' : 'write',
      key: `k${id % 5}`,
      input: isRead ? null : value,
      output,
      call,
      return: call + 4e6,
      outcome: 'ok',
    };
  });
  return { meta: {}, operations, faults: [] };
}

describe('the HTML page of a checked history', () => {
  it('shows the verdict and the counterexample without running scripts', () => {
    const page = pageOf(sampleKvHistory(true), 'kv');
    expect(page).toContain('<span class="pill fail">not linearizable</span> a &lt;history&gt;');
    expect(page.match(/Key \d is not linearizable/g)).toHaveLength(4);
    expect(page).toMatch(/class="culprit">\s*<div>\s*<code>get\(/);
    expect(page).toContain('cannot be linearized together with');
    expect(page).not.toMatch(/src="http|href="http|@import/);
  });

  it('shows no counterexample for a linearizable history', () => {
    const page = pageOf(sampleKvHistory(false), 'kv');
    expect(page).toContain('<span class="pill ok">linearizable</span>');
    expect(page).not.toContain('is not linearizable');
  });
});

/** Without a browser, these tests are replaced by a todo entry at the end of the file. */
const describeWithBrowser = hasBrowser ? describe : (): void => undefined;

describeWithBrowser('the history page in a browser', () => {
  let browser: Browser;
  let directory: string;

  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: EXECUTABLE_PATH, args: ['--no-sandbox'] });
    directory = mkdtempSync(join(tmpdir(), 'crucible-page-'));
  });

  afterAll(async () => {
    await browser.close();
    rmSync(directory, { recursive: true, force: true });
  });

  interface OpenedPage {
    readonly page: Page;
    readonly errors: readonly string[];
  }

  async function open(text: string, colorScheme: 'light' | 'dark' = 'light'): Promise<OpenedPage> {
    const file = join(directory, `${colorScheme}.html`);
    writeFileSync(file, text);
    const page = await browser.newPage({ colorScheme, viewport: { width: 1280, height: 900 } });
    const errors: string[] = [];
    page.on('console', (message) => {
      if (message.type() === 'error') errors.push(message.text());
    });
    page.on('pageerror', (error) => errors.push(error.message));
    await page.goto(pathToFileURL(file).href);
    await page.waitForSelector('html[data-ready]');
    return { page, errors };
  }

  const details = (page: Page) => page.locator('#details').innerText();

  /** Returns the canvas content as a string that changes whenever a pixel changes. */
  const canvasImage = async (page: Page): Promise<string> => {
    await page.evaluate(
      'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))',
    );
    return page.evaluate("document.querySelector('#linearization canvas').toDataURL()");
  };

  it('the page selects the key that is named in the URL fragment', async () => {
    const { page } = await open(pageOf(sampleKvHistory(true), 'kv'));
    const firstDetails = await details(page);
    await page.goto(`${page.url()}#key=3`);
    await page.waitForFunction(`document.querySelector('#part').value !== '0'`);
    expect(await details(page)).toMatch(/cannot be linearized get\(3\)/);
    expect(await details(page)).not.toBe(firstDetails);
    await page.close();
  });

  it.each(['light', 'dark'] as const)('the %s page opens at the violation', async (scheme) => {
    const { page, errors } = await open(pageOf(sampleKvHistory(true), 'kv'), scheme);
    expect(await details(page)).toContain('cannot be linearized get(');
    expect(await details(page)).toContain('not in the order');
    const picture = await canvasImage(page);
    expect(picture.length).toBeGreaterThan(5_000);
    const screenshots = process.env['SCREENSHOTS'];
    if (screenshots !== undefined) {
      await page.screenshot({ path: join(screenshots, `${scheme}.png`), fullPage: true });
    }
    expect(errors).toEqual([]);
    await page.close();
  });

  it('the page has keyboard shortcuts to step, zoom and jump to the violation', async () => {
    const { page, errors } = await open(pageOf(sampleKvHistory(true), 'kv'));
    await page.locator('#linearization').focus();
    await page.keyboard.press('0');
    const fullViewImage = await canvasImage(page);
    await page.keyboard.press('n');
    expect(await details(page)).toMatch(/state: .*\n?.*step 1 of \d+ in the order/);
    await page.keyboard.press('n');
    expect(await details(page)).toMatch(/step 2 of/);
    await page.keyboard.press('p');
    expect(await details(page)).toMatch(/step 1 of/);
    await page.keyboard.press('+');
    expect(await canvasImage(page)).not.toBe(fullViewImage);
    await page.keyboard.press('e');
    expect(await details(page)).toContain('cannot be linearized get(');
    const parts = page.locator('#part option');
    expect(await parts.count()).toBe(4);
    await page.locator('#part').selectOption('1');
    await page.getByRole('button', { name: 'jump to the error' }).click();
    expect(await details(page)).toContain('cannot be linearized get(');
    await page.locator('[data-error]').last().click();
    expect(await details(page)).toContain('cannot be linearized get(');
    expect(errors).toEqual([]);
    await page.close();
  });

  it.each(['light', 'dark'] as const)(
    "the page uses the history file's process ids and fault names as labels (%s theme)",
    async (scheme) => {
      const text = [
        '{:process 7, :type :invoke, :f :write, :value 1}',
        '{:process 7, :type :ok, :f :write, :value 1}',
        '{:process :nemesis, :type :info, :f :start-partition, :value nil}',
        '{:process 12, :type :invoke, :f :read, :value nil}',
        '{:process 12, :type :ok, :f :read, :value nil}',
        '{:process :nemesis, :type :info, :f :stop-partition, :value nil}',
      ].join('\n');
      const { page, errors } = await open(pageOf(readHistory(`${text}\n`), 'register'), scheme);
      await page.evaluate(
        'globalThis.written = []; const { prototype } = CanvasRenderingContext2D;' +
          'const fill = prototype.fillText; prototype.fillText = function (text, ...at) {' +
          'written.push(text); fill.call(this, text, ...at); }',
      );
      await page.locator('#linearization').focus();
      await page.keyboard.press('0');
      await page.keyboard.press('n');
      await canvasImage(page);
      const drawnLabels = await page.evaluate<string[]>('written');
      expect(drawnLabels).toEqual(
        expect.arrayContaining(['process 7', 'process 12', 'start-partition']),
      );
      const screenshots = process.env['SCREENSHOTS'];
      if (screenshots !== undefined)
        await page.screenshot({ path: join(screenshots, `faults-${scheme}.png`) });
      expect(errors).toEqual([]);
      await page.close();
    },
  );

  it('the page can scroll, zoom and jump in a history of 100,000 operations', async () => {
    const { page, errors } = await open(pageOf(longHistory(100_000, 60), 'register'));
    expect(await details(page)).toContain('cannot be linearized read(');
    const screenshots = process.env['SCREENSHOTS'];
    if (screenshots !== undefined) await page.screenshot({ path: join(screenshots, 'big.png') });
    const container = page.locator('#linearization');
    await container.focus();
    const images = new Set([await canvasImage(page)]);
    for (const key of ['0', '+', 'ArrowRight', 'e']) {
      await page.keyboard.press(key);
      images.add(await canvasImage(page));
    }
    expect(images.size).toBeGreaterThanOrEqual(4);
    const box = "document.getElementById('linearization')";
    await page.evaluate(`${box}.scrollTop = 600`);
    images.add(await canvasImage(page));
    expect(await page.evaluate<number>(`${box}.scrollTop`)).toBeGreaterThan(300);
    expect(errors).toEqual([]);
    await page.close();
  });
});

if (!hasBrowser) it.todo('skipped: no chromium on PATH');
