import {h, s, setAttr, setText} from './dom.js';

const WIDTH = 400;
const HEIGHT = 72;
const SPANS = [1, 2, 5, 15].map(minutes => minutes * 60_000);

/** Rounds up to 1, 2 or 5 times a power of ten. */
function niceCeiling(max) {
  const step = 10 ** Math.floor(Math.log10(max));
  return [1, 2, 5, 10].map(factor => factor * step).find(value => value >= max * 0.999);
}

/**
 * A line chart of up to 15 minutes. Each line has a `name`, a `value` function that returns null for a gap,
 * and a `className`.
 */
export function chart(title, lines, text) {
  const paths = lines.map(line => s('path', {class: line.className, 'vector-effect': 'non-scaling-stroke'}));
  const area = s('path', {class: 'area'});
  const values = lines.map(() => h('b', {}));
  const top = h('span', {class: 'top'});
  const cursor = h('span', {class: 'cursor', hidden: true});
  const when = h('span', {class: 'when'});
  const svg = s('svg', {viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': 'true'},
    s('path', {class: 'grid', d: `M0 ${HEIGHT - 0.5}H${WIDTH}M0 0.5H${WIDTH}`, 'vector-effect': 'non-scaling-stroke'}),
    area, ...paths);
  const plot = h('div', {class: 'plot'}, svg, top, cursor);
  const element = h('figure', {class: 'chart'},
    h('figcaption', {}, h('span', {class: 'title'}, title),
      ...lines.map((line, i) => h('span', {class: `legend ${line.className}`}, line.name, ' ', values[i]))),
    plot, h('div', {class: 'axis', 'aria-hidden': 'true'}, when, h('span', {}, 'now')));
  let points = [];
  let hoverTime = null;
  let span = SPANS[0];

  function legend() {
    const point = hoverTime == null || !points.length ? null
      : points.reduce((a, b) => Math.abs(b.at - hoverTime) < Math.abs(a.at - hoverTime) ? b : a);
    lines.forEach((line, i) => {
      const value = (point ?? points.at(-1)) && line.value(point ?? points.at(-1));
      setText(values[i], value == null ? '–' : text(value));
    });
    setText(when, point ? new Date(point.at).toLocaleTimeString() : `last ${span / 60_000} min`);
  }

  plot.addEventListener('pointermove', event => {
    const box = plot.getBoundingClientRect();
    const fraction = (event.clientX - box.left) / box.width;
    hoverTime = (points.at(-1)?.at ?? Date.now()) - (1 - fraction) * span;
    cursor.hidden = false;
    cursor.style.left = `${100 * fraction}%`;
    legend();
  });
  plot.addEventListener('pointerleave', () => {
    hoverTime = null;
    cursor.hidden = true;
    legend();
  });

  return {
    element,
    show(newPoints) {
      points = newPoints;
      const end = points.at(-1)?.at ?? 0;
      span = SPANS.find(candidate => candidate >= end - (points[0]?.at ?? end)) ?? SPANS.at(-1);
      const max = Math.max(0, ...lines.flatMap(line => points.map(point => line.value(point) ?? 0)));
      const scale = max > 0 ? niceCeiling(max) : 1;
      setText(top, max > 0 ? text(scale) : '');
      lines.forEach((line, i) => {
        let path = '';
        let drawn = false;
        for (const point of points) {
          const value = line.value(point);
          if (value != null) {
            const x = (WIDTH * (1 - (end - point.at) / span)).toFixed(1);
            path += `${drawn ? 'L' : 'M'}${x} ${(HEIGHT - 1 - (HEIGHT - 2) * value / scale).toFixed(1)}`;
          }
          drawn = value != null;
        }
        setAttr(paths[i], 'd', path);
        if (i === 0) {
          // Close each segment at the baseline separately, because there may be gaps.
          setAttr(area, 'd', path.split('M').slice(1).map(segment => {
            const xs = segment.split('L').map(coordinates => coordinates.split(' ')[0]);
            return `M${xs[0]} ${HEIGHT}L${segment}L${xs.at(-1)} ${HEIGHT}Z`;
          }).join(''));
        }
      });
      legend();
    },
  };
}
