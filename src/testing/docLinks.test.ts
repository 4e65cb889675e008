/** Checks that the manual's links, and the files that it names, exist. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { manualPages as pages, readPage } from './manual';

const ROOT = join(__dirname, '../..');

function proseOf(page: string): string {
  return readPage(page).replace(/^```[\s\S]*?^```/gm, '');
}

/** Returns the anchors that GitHub generates for the headings of a page. */
function anchorsOf(page: string): string[] {
  return [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  );
}

function isBroken(page: string, link: string): boolean {
  const [path, anchor] = link.split('#');
  const target = path === '' ? page : join(dirname(page), path!);
  if (!existsSync(join(ROOT, target))) return true;
  return anchor !== undefined && anchorsOf(target).filter((name) => name === anchor).length !== 1;
}

describe.each(pages)('the documentation page %s', (page) => {
  test('links to pages and headings that exist', () => {
    const links = [...proseOf(page).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, to]) => to!);
    expect(links.filter((link) => isBroken(page, link))).toEqual([]);
  });

  test('mentions only source files that exist', () => {
    const pathPattern = /`((?:src|models|chaos|properties|reports|bench)\/[\w/.]+\.(?:ts|mjs))`/g;
    const paths = [...proseOf(page).matchAll(pathPattern)].map(([, path]) => path!);
    const realPaths = paths.filter((path) => !/NAME|SUBJECT/.test(path));
    expect(realPaths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });
});

test('the README lists every page of the docs', () => {
  const readme = proseOf('README.md');
  expect(pages.filter((page) => page !== 'README.md' && !readme.includes(`](${page})`))).toEqual(
    [],
  );
});

test('user-facing pages do not refer to the CI scripts, which the npm package lacks', () => {
  const userPages = pages.filter((page) => page !== 'CONTRIBUTING.md');
  expect(userPages.filter((page) => readPage(page).includes('.ci/'))).toEqual([]);
});
