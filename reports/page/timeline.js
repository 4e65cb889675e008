/**
 * Draws every operation as a bar in its client's row. Only the visible range is drawn, so even with
 * 100,000 operations a redraw paints at most a few bars per pixel and row.
 */
(() => {
  const crucible = (globalThis.crucible ??= {});
  const { document } = globalThis;

  const laneHeight = 20;
  const barHeight = 13;
  const axisHeight = 26;
  /** Other operations stay in view if they start within this many durations of the offending one. */
  const contextFactor = 20;
  const outcomeNames = ['ok', 'failed', 'unknown'];

  crucible.createTimeline = (container, history, operations, view, onSelect) => {
    const { faults } = history;
    const { start, end, lanes, outcome } = operations;
    const isBad = new Uint8Array(operations.count);
    const colourAsBad = (ids) => {
      const badIds = new Set(ids);
      for (let i = 0; i < operations.count; i += 1) isBad[i] = Number(badIds.has(operations.id[i]));
    };
    colourAsBad(history.badIds);
    const canvas = document.createElement('canvas');
    container.append(canvas);
    container.tabIndex = 0;
    container.setAttribute('role', 'img');
    container.setAttribute('aria-label', 'Operations of each client over time');
    let selected = -1;
    let texts;
    /** The offending step's time in seconds, and its row. */
    let offending;
    const schedule = crucible.onceAFrame(draw);

    const axis = crucible.axisOf(container, view);
    const { edges, place, timeAt } = axis;
    const marker = crucible.createMarker(container, axis);
    const shownEnd = crucible.shownEndOf(operations, view);
    const nearest = crucible.nearestOf(operations, axis, shownEnd, 5);

    const classes = crucible.barColours;
    const classOf = crucible.barColourOf(operations, (i) => isBad[i]);

    /** Collects the bars by colour, skipping those hidden by an earlier bar of the same colour. */
    function collectBars() {
      const rectangles = classes.map(() => []);
      const labels = [];
      const [left, right] = edges();
      lanes.forEach((indexes, lane) => {
        const y = lane * laneHeight + (laneHeight - barHeight) / 2;
        const drawnUpTo = classes.map(() => -1);
        const first = Math.max(0, crucible.firstFrom(indexes, start, view.min) - 1);
        for (let k = first; k < indexes.length && start[indexes[k]] <= view.max; k += 1) {
          const i = indexes[k];
          const from = Math.max(left, place(start[i]));
          const to = Math.min(right, place(shownEnd(indexes, k)));
          if (to < left) continue;
          const group = classOf(i);
          if (to <= drawnUpTo[group]) continue;
          const width = Math.max(1.2, to - from - (to - from > 4 ? 1 : 0));
          drawnUpTo[group] = Math.ceil(from + width);
          rectangles[group].push(from, y, width);
          if (width > 46 && texts)
            labels.push([from, y, width, `${texts[2 * i]} → ${texts[2 * i + 1]}`, group]);
          if (i === selected) rectangles.selected = [from, y, width];
        }
      });
      return { rectangles, labels };
    }

    function drawLanes(context, [left, right], height) {
      context.font = '12px system-ui, sans-serif';
      context.textBaseline = 'middle';
      lanes.forEach((indexes, lane) => {
        const y = lane * laneHeight;
        if (lane % 2 === 0) {
          context.fillStyle = crucible.colour('lane');
          context.fillRect(left, y, right - left, laneHeight);
        }
        context.fillStyle = crucible.colour('muted');
        context.textAlign = 'right';
        context.fillText(`client ${lane}`, left - 8, y + laneHeight / 2 + 0.5);
      });
      context.textAlign = 'center';
      const { step, ticks } = crucible.ticks(
        view.min,
        view.max,
        right - left,
        crucible.tickSpace(container),
      );
      for (const tick of ticks) {
        const x = Math.round(place(tick)) + 0.5;
        context.fillStyle = crucible.colour('line');
        context.fillRect(x, 0, 1, height + 4);
        context.fillStyle = crucible.colour('muted');
        context.fillText(crucible.formatTime(tick, step), x, height + 15);
      }
    }

    function draw() {
      const height = lanes.length * laneHeight;
      const width = container.clientWidth;
      const context = crucible.fitCanvas(canvas, width, height + axisHeight);
      const [left, right] = edges();
      drawLanes(context, [left, right], height);
      crucible.shadeFaults(context, faults, place, [left, right], [0, height]);
      const { rectangles, labels } = collectBars();
      classes.forEach((name, group) => {
        context.fillStyle = crucible.colour(name);
        context.globalAlpha = name === 'op-info' ? 0.75 : 1;
        const list = rectangles[group];
        for (let k = 0; k < list.length; k += 3) {
          // Counterexample operations must be visible even when they are shorter than a pixel.
          const grow = group === 4 ? 3 : 0;
          const barWidth = Math.max(list[k + 2], grow);
          context.fillRect(list[k], list[k + 1] - grow, barWidth, barHeight + 2 * grow);
        }
      });
      context.globalAlpha = 1;
      drawLabels(context, labels);
      marker.move(offending && { x: place(offending.seconds), y: offending.lane * laneHeight });
      if (rectangles.selected) {
        const [x, y, barWidth] = rectangles.selected;
        context.strokeStyle = crucible.colour('text');
        context.lineWidth = 1.5;
        context.strokeRect(x - 1, y - 1, barWidth + 2, barHeight + 2);
      }
    }

    function drawLabels(context, labels) {
      context.font = '11px ui-monospace, Menlo, monospace';
      context.textAlign = 'left';
      for (const [x, y, width, text, group] of labels) {
        context.save();
        context.beginPath();
        context.rect(x, y, width - 3, barHeight);
        context.clip();
        context.fillStyle = group === 0 || group === 2 ? crucible.colour('text') : '#ffffff';
        if ((group === 1 || group === 4) && crucible.isDark()) context.fillStyle = '#10202b';
        if (group === 3) context.fillStyle = '#10202b';
        context.fillText(text, x + 4, y + barHeight / 2 + 0.5);
        context.restore();
      }
    }

    /** The operation under a point, or the nearest within a few pixels; -1 when there is none. */
    function operationAt(x, y) {
      const indexes = lanes[Math.floor(y / laneHeight)];
      if (!indexes) return -1;
      return nearest(indexes, x);
    }

    const describe = (i) => ({
      asked: texts ? texts[2 * i] : '…',
      answered: texts ? texts[2 * i + 1] : '…',
      outcome: outcomeNames[outcome[i]],
      bad: isBad[i] === 1,
      facts: [
        `client ${operations.lane[i]}, process ${operations.process[i]}, operation ${operations.id[i]}`,
        operations.members[operations.member[i]]
          ? `member ${operations.members[operations.member[i]]}`
          : '',
        `at ${start[i].toFixed(6)} s`,
        end[i] === Infinity ? 'never returned' : `${((end[i] - start[i]) * 1e3).toFixed(2)} ms`,
        ...faults
          .filter((fault) => fault.start <= end[i] && (fault.end ?? Infinity) >= start[i])
          .map(({ label, targets }) => `during ${label} (${targets.join(', ')})`),
      ].filter(Boolean),
    });

    function select(i) {
      selected = i;
      if (i >= 0) onSelect(describe(i));
      schedule();
    }

    /** Zooms to a place, and marks its offending step. */
    function jumpTo({ ids, offendingId, event }) {
      const wantedIds = new Set([...ids, offendingId]);
      const indexes = [...operations.id.keys()].filter((i) => wantedIds.has(operations.id[i]));
      const index = indexes.find((i) => operations.id[i] === offendingId);
      colourAsBad(wantedIds);
      if (event) {
        // The event belongs to no client, so its label goes below their rows.
        offending = { seconds: event.seconds, lane: lanes.length };
        view.set(event.seconds - 0.25, event.seconds + 0.25);
        select(-1);
      } else if (index === undefined) {
        offending = undefined;
        crucible.zoomTo(view, operations, indexes, 2e-3);
        select(indexes.at(-1));
      } else {
        offending = { seconds: start[index], lane: operations.lane[index] };
        const duration = Math.max(1e-3, end[index] === Infinity ? 0 : end[index] - start[index]);
        const isNear = (i) => Math.abs(start[i] - start[index]) <= contextFactor * duration;
        crucible.zoomTo(view, operations, indexes.filter(isNear), 2 * duration);
        select(index);
      }
      draw();
      return marker.tag;
    }

    const fill = crucible.fillDetails;
    crucible.listenToPicture(container, { view, timeAt, operationAt, describe, fill, select });
    view.follow(schedule);
    draw();
    return {
      redraw: schedule,
      jumpTo,
      leavePlace() {
        offending = undefined;
        colourAsBad(history.badIds);
      },
      setTexts(list) {
        texts = list;
        schedule();
        if (selected >= 0) onSelect(describe(selected));
      },
    };
  };
})();
