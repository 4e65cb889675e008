/** Shared by all charts: the visible time range, margins, theme colours and fault shading. */

export const textFont = '12px system-ui, sans-serif';
/** The right margin of every plot area in pixels, shared so that all axes line up. */
export const gutterRight = 18;

/** Creates a time range that any chart can change and all charts follow, with their left margin. */
export function createView(seconds, gutterLeft = 68) {
  const followers = [];
  const minSpan = Math.min(seconds, 1e-4);
  const view = {
    min: 0,
    max: seconds,
    seconds,
    gutterLeft,
    set(from, to) {
      const span = Math.min(seconds, Math.max(minSpan, to - from));
      const min = Math.max(0, Math.min(seconds - span, from));
      if (min === view.min && min + span === view.max) return;
      view.min = min;
      view.max = min + span;
      for (const follow of followers) follow();
    },
    /** Zooms by a factor around a point in time; a factor below 1 zooms in. */
    zoom(factor, around = (view.min + view.max) / 2) {
      view.set(around - (around - view.min) * factor, around + (view.max - around) * factor);
    },
    pan(fraction) {
      const shift = (view.max - view.min) * fraction;
      view.set(view.min + shift, view.max + shift);
    },
    reset: () => view.set(0, seconds),
    in: () => view.zoom(0.5),
    out: () => view.zoom(2),
    follow: (run) => followers.push(run),
  };
  return view;
}

export const byId = (id) => document.getElementById(id);

export function element(name, className = '', textContent = '') {
  return Object.assign(document.createElement(name), { className, textContent });
}

export const darkTheme = matchMedia('(prefers-color-scheme: dark)');

export const themeColour = (name) =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

export function formatTime(seconds, step) {
  if (step >= 1) return `${Math.round(seconds)} s`;
  const digits = Math.min(6, Math.ceil(-Math.log10(step)));
  return `${seconds.toFixed(digits)} s`;
}

/** Returns the least distance of ticks in pixels. On a phone, 110 would leave only one tick. */
export const tickSpace = (container) => (container.clientWidth < 500 ? 56 : 110);

/** Returns axis ticks at round intervals that are at least `pixels` apart. */
export function ticksOf({ min, max }, width, pixels) {
  const rough = ((max - min) * pixels) / Math.max(1, width);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].map((factor) => factor * power).find((length) => length >= rough);
  const ticks = [];
  for (let k = Math.ceil(min / step); k * step <= max; k += 1) ticks.push(k * step);
  return { step, ticks };
}

/** Sizes a canvas in device pixels, and returns a context that uses CSS pixels. */
export function fitCanvas(canvas, width, height) {
  const ratio = devicePixelRatio || 1;
  canvas.width = Math.round(width * ratio);
  canvas.height = Math.round(height * ratio);
  canvas.style.width = `${width}px`;
  canvas.style.height = `${height}px`;
  const context = canvas.getContext('2d');
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  return Object.assign(context, { font: textFont, textBaseline: 'middle' });
}

/** Shades the fault windows within the given plot area. `place` converts seconds to pixels. */
export function shadeFaults(context, faults, { left, right, place }, [top, bottom]) {
  context.save();
  for (const { start, end, colour } of faults) {
    const from = Math.max(left, place(start));
    const to = Math.min(right, place(end ?? Infinity));
    if (to <= left || from >= right) continue;
    context.fillStyle = colour;
    context.globalAlpha = 0.13;
    context.fillRect(from, top, Math.max(1, to - from), bottom - top);
    context.globalAlpha = 0.5;
    context.fillRect(from, top, 1, bottom - top);
  }
  context.restore();
}

/** Returns the edges of a plot area, and converts between times and its x coordinates. */
export function axisOf(container, { min, max, gutterLeft: left }) {
  const right = container.clientWidth - gutterRight;
  const place = (seconds) => left + ((seconds - min) / (max - min)) * (right - left);
  const timeAt = (x) => min + ((x - left) / (right - left)) * (max - min);
  return { left, right, place, timeAt };
}

/** Coalesces redraw requests into one draw on the next animation frame. */
export function onceAFrame(draw) {
  let request;
  return () => {
    cancelAnimationFrame(request);
    request = requestAnimationFrame(draw);
  };
}
