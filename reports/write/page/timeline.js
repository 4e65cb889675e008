/** The timeline of a run: the operations of each client, and a marker at the offending step. */
import { createPicture, fillDetails } from './picture.js';
import { element } from './view.js';

const laneHeight = 20;
/** Other operations stay in view if they start within this many durations of the offending one. */
const contextFactor = 20;

/** `laterTexts` resolves to two lines per operation: its request and its response. */
export function createTimeline(container, details, { history, operations, view, laterTexts }) {
  const { start, end, id, lane, process, member, members } = operations;
  container.setAttribute('role', 'img');
  container.setAttribute('aria-label', 'Operations of each client over time');
  let badIds = new Set(history.badIds);
  let texts;
  /** The offending step's time in seconds, and its row. */
  let offending;
  const picture = createPicture(container, operations, view, {
    laneHeight,
    barHeight: 13,
    axisHeight: 26,
    details,
    faults: history.faults,
    describe,
    roleOf: (i) => badIds.has(id[i]) && 'bad',
    rowName: (i) => `client ${lane[i]}`,
    barText: (i) => texts && `${texts[2 * i]} → ${texts[2 * i + 1]}`,
    drawOver: moveMarker,
  });
  const marker = container.appendChild(element('div', 'marker'));
  const tag = marker.appendChild(element('b', 'tag', 'offending step'));

  function moveMarker(_, { left, right, place }) {
    const x = offending && place(offending.seconds);
    marker.hidden = x === undefined || x < left || x > right + 1;
    if (marker.hidden) return;
    marker.style.left = `${x - 2}px`;
    tag.style.top = `${offending.row * laneHeight}px`;
    // The label goes to the left, because the operation's bar extends to the right.
    marker.classList.toggle('flipped', x < tag.offsetWidth);
  }

  function describe(i) {
    const [title, response] = texts?.slice(2 * i, 2 * i + 2) ?? ['…', '…'];
    const facts = [
      `client ${lane[i]}, process ${process[i]}, operation ${id[i]}`,
      members[member[i]] && `member ${members[member[i]]}`,
      `at ${start[i].toFixed(6)} s`,
      end[i] === Infinity ? 'never returned' : `${((end[i] - start[i]) * 1e3).toFixed(2)} ms`,
      ...history.faults
        .filter((fault) => fault.start <= end[i] && (fault.end ?? Infinity) >= start[i])
        .map(({ label, targets }) => `during ${label} (${targets.join(', ')})`),
    ];
    return { role: badIds.has(id[i]) && 'counterexample', title, line: `→ ${response}`, facts };
  }

  /** Zooms to a place, and returns the label of its offending step. */
  function jumpTo({ ids, offendingId, event }) {
    badIds = new Set([...ids, offendingId]);
    const indexes = [...id.keys()].filter((i) => badIds.has(id[i]));
    const index = indexes.find((i) => id[i] === offendingId);
    picture.select(event ? -1 : (index ?? indexes.at(-1)));
    if (event) {
      // The event belongs to no client, so its label goes below their rows.
      offending = { seconds: event.seconds, row: operations.lanes.length };
      view.set(event.seconds - 0.25, event.seconds + 0.25);
      const facts = [`at ${event.seconds.toFixed(6)} s`];
      fillDetails(details, { isBad: true, role: 'counterexample', title: event.text, facts });
    } else if (index === undefined) {
      offending = undefined;
      picture.zoomTo(indexes, 2e-3);
    } else {
      offending = { seconds: start[index], row: lane[index] };
      const duration = Math.max(1e-3, end[index] === Infinity ? 0 : end[index] - start[index]);
      const isNear = (i) => Math.abs(start[i] - start[index]) <= contextFactor * duration;
      picture.zoomTo(indexes.filter(isNear), 2 * duration);
    }
    picture.draw();
    return tag;
  }

  function leavePlace() {
    offending = undefined;
    badIds = new Set(history.badIds);
  }

  void laterTexts.then((list) => {
    texts = list;
    picture.select(picture.selected);
  });
  picture.draw();
  return { redraw: picture.redraw, jumpTo, leavePlace };
}
