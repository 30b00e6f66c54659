// The table of queues. It is virtualized: only the visible rows are in the DOM.

import {h, reconcile, setAttr, setText} from './dom.js';
import {bytes, count, duration, parseMillis, pluralize, rate} from './format.js';
import {updateRedriveTag, updateTag} from './tag.js';

const MARGIN = 12;
const numberColumn = (name, label, value, text, className) => ({name, label, value, text, className});
const zeroAware = text => number => number === 0 ? '0' : text(number);

const COLUMNS = [
  {name: 'name', label: 'Queue', value: queue => queue.name},
  numberColumn('ready', 'Ready', queue => queue.ready, count),
  numberColumn('blocked', 'Blocked', queue => queue.blocked, count, 'wide'),
  numberColumn('leased', 'Leased', queue => queue.leased, count, 'wide'),
  numberColumn('delayed', 'Delayed', queue => queue.delayed, count, 'wide'),
  numberColumn('dead', 'Dead', queue => queue.dead + (queue.deadMoved ?? 0), count, 'dead'),
  numberColumn('oldest', 'Oldest', queue => queue.ready ? parseMillis(queue.oldestAge) : 0, zeroAware(duration)),
  numberColumn('in', 'Sent/s', queue => queue.in, rate, 'wide'),
  numberColumn('out', 'Done/s', queue => queue.out, rate, 'wide'),
  numberColumn('failing', 'Failed/s', queue => queue.failing, rate, 'wide failing'),
  numberColumn('heap', 'Heap', queue => queue.heapBytes ?? 0, zeroAware(bytes), 'wide usage'),
  numberColumn('disk', 'Disk', queue => queue.diskBytes ?? 0, zeroAware(bytes), 'wide usage'),
  numberColumn('waiting', 'Waiters', queue => queue.waitingConsumers ?? 0, count, 'wide usage'),
];

export function queueTable(options) {
  let all = [];
  let matches = [];
  const head = h('tr', {}, COLUMNS.map(column => {
    column.button = h('button', {type: 'button', onclick: () => sortBy(column)}, column.label);
    column.head = h('th', {scope: 'col', class: column.className}, column.button);
    return column.head;
  }));
  const before = h('tr', {class: 'space', 'aria-hidden': 'true'}, h('td', {}));
  const after = h('tr', {class: 'space', 'aria-hidden': 'true'}, h('td', {}));
  const rows = h('tbody', {});
  const table = h('table', {class: 'queues'}, h('caption', {class: 'visually-hidden'}, 'Queues'),
    h('thead', {}, head), h('tbody', {}, before), rows, h('tbody', {}, after));
  const filter = h('input', {
    type: 'search', placeholder: 'Filter', 'aria-label': 'Filter queues by name', 'aria-keyshortcuts': '/',
    oninput: () => {
      options.filter = filter.value;
      options.changed();
      show();
    },
  });
  const number = h('span', {class: 'number'});
  const none = h('p', {class: 'none', hidden: true});

  function sortBy(column) {
    const descending = column.name !== 'name';
    options.descending = options.sort === column.name ? !options.descending : descending;
    options.sort = column.name;
    options.changed();
    show();
  }

  function show() {
    const needle = options.filter.trim().toLowerCase();
    const column = COLUMNS.find(candidate => candidate.name === options.sort) ?? COLUMNS[0];
    matches = all.filter(queue => queue.name.toLowerCase().includes(needle));
    matches.sort((a, b) => {
      const [x, y] = [column.value(a), column.value(b)];
      const order = x < y ? -1 : x > y ? 1 : 0;
      return (options.descending ? -order : order) || (a.name < b.name ? -1 : 1);
    });
    for (const other of COLUMNS) {
      setAttr(other.head, 'aria-sort', other === column ? (options.descending ? 'descending' : 'ascending') : null);
    }
    setText(number, needle ? `${count(matches.length)} of ${count(all.length)}` : count(all.length));
    none.hidden = matches.length > 0 || all.length === 0;
    setText(none, `No queue name contains “${options.filter.trim()}”.`);
    setAttr(table, 'aria-rowcount', matches.length + 1);
    draw();
  }

  /** Renders the visible rows plus a margin, so that the Tab key always finds the next one. */
  function draw() {
    if (!table.isConnected) {
      return;
    }
    const height = Number.parseFloat(getComputedStyle(table).getPropertyValue('--row'));
    const top = before.getBoundingClientRect().top;
    const first = Math.max(0, Math.min(matches.length, Math.floor(-top / height)) - MARGIN);
    const last = Math.min(matches.length, first + Math.ceil(innerHeight / height) + 2 * MARGIN);
    before.firstChild.style.height = `${first * height}px`;
    after.firstChild.style.height = `${(matches.length - last) * height}px`;
    const visible = matches.slice(first, last);
    reconcile(rows, visible, queue => queue.name, makeRow, (row, queue) => {
      setAttr(row, 'aria-rowindex', first + visible.indexOf(queue) + 2);
      updateRow(row, queue);
    });
  }

  addEventListener('scroll', draw, {passive: true});
  addEventListener('resize', draw);

  return {
    table,
    filter,
    number,
    none,
    show(queues) {
      all = queues;
      if (filter.value !== options.filter && document.activeElement !== filter) {
        filter.value = options.filter;
      }
      show();
    },
  };
}

function makeRow(queue) {
  const name = h('a', {href: `#/queues/${encodeURIComponent(queue.name)}`}, queue.name);
  const state = h('span', {class: 'tag'});
  const redrive = h('a', {class: 'tag redriving', href: `${name.getAttribute('href')}/dead`});
  return h('tr', {}, h('th', {scope: 'row'}, h('div', {}, name, state, redrive)),
    COLUMNS.slice(1).map(column => h('td', {class: column.className})));
}

function updateRow(row, queue) {
  updateTag(row.querySelector('.tag'), queue);
  updateRedriveTag(row.querySelector('.redriving'), queue.redriving);
  COLUMNS.slice(1).forEach((column, i) => {
    const value = column.value(queue);
    const cell = row.cells[i + 1];
    setText(cell, column.text(value));
    setAttr(cell, 'data-zero', value === 0);
  });
  setAttr(row.querySelector('a'), 'title', pluralize(queue.ready + queue.leased + queue.delayed, 'message'));
}
