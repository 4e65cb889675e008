/**
 * Takes a screenshot of the top of a run's page that is safe to publish: it shows no local path,
 * and neither the request nor the panicking function of a possible vulnerability (SECURITY.md).
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { diagnose, type RunReport } from '../../reports';
import { launchBrowser, openRunPage, pixelsOf } from '../../reports/write/page/testing';
import { writeHtml } from '../../reports/write/html/html';
import { palettePng } from './palettePng';

/** The text stays legible when a README shows this width at 850 px. */
const WIDTH = 1_000;
/** A longer list of findings is cut off. */
const HEIGHT_MAX = 900;
/** Pixels of the picture per CSS pixel, so that the text stays sharp when it is scaled. */
const SCALE = 1.5;
const BYTES_MAX = 120_000;
const LOCAL_PATH = /(?<=^|[\s=(:"])(?:~|\.\.)?\/[\w.-]+\/\S*/m;

/** Subpixel text would add colour fringes, and double the size of the file. */
const browserFlags = ['--disable-lcd-text'];

export interface Screenshot {
  readonly png: Buffer;
  /** The text of the parts of the page that the picture shows. */
  readonly text: string;
}

function withoutVulnerabilityTitles(report: RunReport): RunReport {
  const causes = diagnose(report);
  if (causes[0] === undefined) throw new Error('the run has no findings to show');
  const withheld = causes.filter((one) => one.vulnerability);
  const properties = report.properties.map((result) => {
    // Each crash keeps a row, so that the findings have the same numbers as in the terminal.
    const number = 1 + withheld.findIndex((one) => one.properties.includes(result));
    if (number === 0) return result;
    if (result.finding === undefined) throw new Error('the run was stored by an older version');
    const crash = { ...result.finding.crash!, reason: '' };
    const title = `A request crashes a member; details withheld (${number} of ${withheld.length})`;
    // The results of the controls would title the crash by its request.
    const finding = { ...result.finding, title, signature: `crash-${number}`, crash, controls: {} };
    return { ...result, finding };
  });
  return { ...report, properties };
}

/**
 * Shows the headline, the list of findings, and the first finding down to its counterexample,
 * unless that is a possible vulnerability.
 * @throws Error if the picture would be too large, or show something that must not be published.
 */
export async function publicScreenshot(report: RunReport): Promise<Screenshot> {
  const document = writeHtml(withoutVulnerabilityTitles(report));
  const browser = await launchBrowser(browserFlags);
  const directory = mkdtempSync(join(tmpdir(), 'crucible-screenshot-'));
  try {
    const file = join(directory, 'index.html');
    writeFileSync(file, document);
    const viewport = { width: WIDTH, height: 800 };
    const { page } = await openRunPage(browser, file, {
      viewport,
      deviceScaleFactor: SCALE,
      colorScheme: 'light',
    });
    const isPublic = diagnose(report)[0]!.vulnerability === undefined;
    const list = page.locator('#findings > section');
    const first = page.locator('#trace-1').or(page.locator('#finding-1 > details > summary'));
    const box = (await (isPublic ? first : list).last().boundingBox())!;
    const shown = page.locator(`header, #findings > section${isPublic ? ', #finding-1' : ''}`);
    const [text = ''] = (await shown.allInnerTexts()).join('\n').split(/^failed check$/m);
    const [path] = LOCAL_PATH.exec(text) ?? [];
    if (path !== undefined) throw new Error(`the picture would show the local path ${path}`);
    const height = Math.min(HEIGHT_MAX, Math.ceil(box.y + box.height) + 12);
    const clip = { x: 0, y: 0, width: WIDTH, height };
    const pixels = await pixelsOf(page, await page.screenshot({ clip, fullPage: true }));
    const png = palettePng(pixels, WIDTH * SCALE);
    if (png.length > BYTES_MAX) {
      throw new Error(`the picture has ${png.length} bytes; the limit is ${BYTES_MAX}`);
    }
    return { png, text };
  } finally {
    await browser.close();
    rmSync(directory, { recursive: true });
  }
}
