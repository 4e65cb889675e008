import { chromiumPath, launchBrowser, pixelsOf } from '../../reports/write/page/testing';
import {
  failure,
  passingRun,
  requestFailure,
  runWith,
  watchFailure,
} from '../../reports/write/html/testing';
import { palettePng } from './palettePng';
import { publicScreenshot } from './publicScreenshot';

const unreported = failure(
  'alive',
  'outage',
  { observed: 'm1 crashed', crash: { process: 'm1', exit: 'exit code 2', isPanic: true } },
  { lines: ['secret request'] },
);
const crash = { ...unreported, finding: { ...unreported.finding!, title: 'Crash in secret()' } };

describe("the README's screenshot", () => {
  it('needs a finding', async () => {
    await expect(publicScreenshot(passingRun())).rejects.toThrow('no findings');
  });

  if (chromiumPath === undefined) {
    it.todo('skipped: no chromium on PATH');
    return;
  }

  it('shows the result and the findings, but no details of a possible vulnerability', async () => {
    const command = 'crucible verify --target etcd --out /home/me/runs';
    const { text } = await publicScreenshot({ ...runWith(requestFailure, crash), command });
    expect(text).toMatch(/^etcd 3.4.23: 2 findings.*possible vulnerability.*offending step/s);
    expect(text).not.toMatch(/secret|home/);
  });

  it('ends after the list if the first finding is a possible vulnerability', async () => {
    const { text } = await publicScreenshot(runWith(crash, watchFailure));
    expect(text).toContain('details withheld');
    expect(text).not.toMatch(/secret|offending step/);
  });

  it('is rejected if it would show a local path', async () => {
    const report = { ...runWith(requestFailure), title: 'verify etcd:/home/me/etcd' };
    await expect(publicScreenshot(report)).rejects.toThrow('local path /home/me/etcd');
  });

  it('is a PNG that keeps distinct colours and merges similar ones', async () => {
    const rgba = (colours: string): Buffer => Buffer.from(colours.replaceAll(' ', 'ff'), 'hex');
    const png = palettePng(rgba('ffffff ff0000 ffffff fefefe 0000ff 000000 '), 3);
    const browser = await launchBrowser();
    try {
      const pixels = await pixelsOf(await browser.newPage(), png);
      expect(pixels).toEqual(rgba('ffffff ff0000 ffffff ffffff 0000ff 000000 '));
    } finally {
      await browser.close();
    }
  });
});
