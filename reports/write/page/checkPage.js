/** Sets up the controls of a history page. Its data is inserted as text, never as markup. */
import { readOperations, readPacked, readRun } from './data.js';
import { createLinearization } from './linearization.js';
import { byId, createView, darkTheme } from './view.js';

const data = readRun();
// Widen the left margin, because rows are labelled with process numbers, which may be long.
const view = createView(data.seconds, 92);
const operations = await readOperations(data.columns);
const [parts, texts] = await Promise.all([data.parts, data.descriptions].map(readPacked));
const [container, menu] = [byId('linearization'), byId('part')];
const picture = createLinearization(container, byId('details'), { data, operations, view, texts });

function showPartition(index) {
  if (menu) menu.value = String(index);
  picture.show({ order: [], states: [], ...parts[index], hasOthers: parts.length > 1 });
}

function showError(failedKey) {
  const index = parts.findIndex(({ key, core }) => key === failedKey && core !== undefined);
  if (index < 0) return;
  showPartition(index);
  picture.jumpToError();
  container.scrollIntoView({ block: 'center' });
  container.focus({ preventScroll: true });
}

/** Selects the key that the URL fragment names: `#key=NAME`. */
function followHash() {
  const [, key] = /^#key=(.*)$/.exec(location.hash) ?? [];
  if (key !== undefined) showError(decodeURIComponent(key));
}

menu?.addEventListener('change', () => showPartition(Number(menu.value)));
document.addEventListener('click', (event) => {
  const { zoom, key, error } = event.target.closest('button')?.dataset ?? {};
  if (zoom) view[zoom]();
  if (key) picture.keys[key]();
  if (error !== undefined) showError(error);
});
addEventListener('resize', picture.redraw);
addEventListener('hashchange', followHash);
darkTheme.addEventListener('change', picture.redraw);
showPartition(0);
picture.jumpToError();
followHash();
document.documentElement.setAttribute('data-ready', '');
