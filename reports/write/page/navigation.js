/** Follows links within a run's page: it opens what is collapsed and marks the current section. */
import { byId, onceAFrame } from './view.js';

/** A section is current once its top is this close to the top of the window, in pixels. */
const currentSectionTopMax = 100;

function fragmentTarget() {
  try {
    return byId(decodeURIComponent(location.hash.slice(1)));
  } catch {
    // A mistyped URL can have an invalid escape, and then it names no element.
    return null;
  }
}

/** Opens the element and everything that contains it, and scrolls to it. */
function reveal(target) {
  const start = target.querySelector(':scope > details:only-child') ?? target;
  for (let box = start.closest('details'); box; box = box.parentElement.closest('details')) {
    box.open = true;
  }
  target.scrollIntoView();
}

/** Marks the link of the section at the top of the window, or that of a visible link target. */
function markCurrentSection() {
  const links = [...document.querySelectorAll('nav a')];
  const sectionOf = (link) => byId(link.hash.slice(1));
  const { innerHeight, scrollY } = globalThis;
  // The last sections are too short to reach the top of the window.
  const isAtEnd = scrollY > 0 && scrollY + innerHeight >= document.body.scrollHeight - 1;
  const target = isAtEnd ? fragmentTarget() : null;
  const isTargetVisible = target !== null && target.getBoundingClientRect().top >= 0;
  const current = links.findLast((link) =>
    isTargetVisible
      ? sectionOf(link).contains(target)
      : sectionOf(link).getBoundingClientRect().top < currentSectionTopMax,
  );
  for (const link of links) {
    link.setAttribute('aria-current', String(link === (current ?? links[0])));
  }
}

/** Follows the URL's fragment now and on every change. `prepare` runs before each scroll. */
export function followFragments(prepare) {
  const follow = async () => {
    const target = fragmentTarget();
    const finish = await prepare(target);
    if (target !== fragmentTarget()) return;
    if (target) reveal(target);
    finish?.();
    markCurrentSection();
  };
  addEventListener('hashchange', follow);
  document.addEventListener('click', (event) => {
    // The browser reports no change for a second click on the same link.
    if (event.target.closest('a[href^="#"]')?.hash === location.hash) void follow();
  });
  addEventListener('scroll', onceAFrame(markCurrentSection));
  return follow();
}
