/** Opens report pages in headless Chromium, for the browser tests and the README's screenshot. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';

const browserNames = ['chromium', 'chromium-browser', 'google-chrome'];

/** The browser that `CHROMIUM` names, or else one on PATH; undefined if there is none. */
export const chromiumPath: string | undefined = [
  process.env['CHROMIUM'] ?? [],
  ...(process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => browserNames.map((name) => join(folder, name))),
]
  .flat()
  .find(existsSync);

/** @throws Error if no browser is installed. */
export function launchBrowser(args: readonly string[] = []): Promise<Browser> {
  if (chromiumPath === undefined) throw new Error('no chromium on PATH; set CHROMIUM to a browser');
  return chromium.launch({ executablePath: chromiumPath, args: [...args] });
}

export interface OpenedPage {
  readonly page: Page;
  /** Script errors, console errors and network requests. The list grows while the page is open. */
  readonly problems: readonly string[];
}

/** Opens the index.html of a run, and waits until its scripts have drawn the timeline. */
export async function openRunPage(
  browser: Browser,
  file: string,
  options: BrowserContextOptions,
  fragment = '',
): Promise<OpenedPage> {
  const page = await browser.newPage(options);
  const problems: string[] = [];
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error') problems.push(message.text());
  });
  page.on('request', (request) => {
    if (!request.url().startsWith('file:')) problems.push(`requests ${request.url()}`);
  });
  await page.goto(pathToFileURL(file).href + fragment);
  if (options.javaScriptEnabled !== false) await page.waitForSelector('html[data-ready]');
  return { page, problems };
}

/** Decodes a PNG in the browser, and returns its pixels as four bytes each (RGBA). */
export async function pixelsOf(page: Page, png: Buffer): Promise<Buffer> {
  const base64 = await page.evaluate<string>(`(async () => {
    const image = new Image();
    image.src = 'data:image/png;base64,${png.toString('base64')}';
    await image.decode();
    const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
    context.drawImage(image, 0, 0);
    const { data } = context.getImageData(0, 0, image.width, image.height);
    return btoa(Array.from(data, (byte) => String.fromCharCode(byte)).join(''));
  })()`);
  return Buffer.from(base64, 'base64');
}
