import { mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { requestFailure, runWith } from '../html/testing';
import { writeReports } from '../writeReports';
import { chromiumPath, launchBrowser, openRunPage } from './testing';

if (chromiumPath === undefined) {
  it.todo('skipped: no chromium on PATH');
} else {
  it('the copy button of a moved run gives a command with the new path of the plan', async () => {
    const root = mkdtempSync(join(tmpdir(), 'crucible-copy-'));
    const [first, moved] = [join(root, 'first run'), join(root, 'a copy')];
    const browser = await launchBrowser();
    try {
      const finding = { ...requestFailure.finding!, planFile: join(first, 'explore/plan-1.json') };
      const invocation = { name: 'verify', operands: [], options: [] };
      mkdirSync(first);
      writeReports({ ...runWith({ ...requestFailure, finding }), invocation }, first);
      renameSync(first, moved);
      const permissions = ['clipboard-read', 'clipboard-write'];
      const { page } = await openRunPage(browser, join(moved, 'index.html'), { permissions });
      await page.getByLabel('copy the command', { exact: true }).click();
      await page.getByText('copied', { exact: true }).waitFor();
      expect(await page.evaluate('navigator.clipboard.readText()')).toBe(
        `npx crucible replay '${moved}/explore/plan-1.json'`,
      );
    } finally {
      await browser.close();
      rmSync(root, { recursive: true });
    }
  });
}
