// The subscribers of a topic, and the topics of a subscriber.

import {h, reconcile, setAttr, setText} from './dom.js';
import {count, pluralize} from './format.js';
import {queuePath, request} from './server.js';

const COUNTS = {backlog: 'Backlog', forwarded: 'Forwarded', dropped: 'Dropped', refused: 'Refused'};

const link = queue => h('a', {href: `#/queues/${encodeURIComponent(queue)}`}, queue);

function describeCondition(condition) {
  return typeof condition === 'string' ? `is ${condition}`
    : 'prefix' in condition ? `starts with ${condition.prefix}` : condition.exists ? 'is set' : 'is missing';
}

const describeFilter = filter => Object.entries(filter)
  .map(([header, conditions]) => `${header} ${conditions.map(describeCondition).join(' or ')}`).join('; ') || 'All messages';

function makeRow({queue}) {
  return h('tr', {}, h('th', {scope: 'row'}, link(queue), ' ', h('span', {class: 'tag'})), h('td', {class: 'filter wide'}),
    Object.keys(COUNTS).map((_, i) => h('td', {class: i ? 'number wide' : 'number'})));
}

function updateRow(row, subscription) {
  const {blocking, dropping, dropWhenFull, filter} = subscription;
  const tag = row.querySelector('.tag');
  setText(tag, blocking ? 'blocks sends' : dropping ? 'drops messages' : dropWhenFull ? 'drops when full' : '');
  setAttr(tag, 'class', blocking || dropping ? 'tag critical' : 'tag');
  setText(row.cells[1], describeFilter(filter));
  for (const [i, name] of Object.keys(COUNTS).entries()) {
    setText(row.cells[i + 2], count(subscription[name]));
  }
}

/** Returns the part of a queue's page that shows its subscriptions. It is empty for a queue that has none. */
export function topicPanel(name) {
  const rows = h('tbody', {});
  const table = h('table', {class: 'subscribers'}, h('caption', {class: 'visually-hidden'}, 'Subscribers'),
    h('thead', {}, h('tr', {}, h('th', {scope: 'col'}, 'Subscriber'), h('th', {scope: 'col', class: 'wide'}, 'Filter'),
      Object.values(COUNTS).map((label, i) => h('th', {scope: 'col', class: i ? 'number wide' : 'number'}, label)))),
    rows);
  const errorText = h('p', {class: 'error-text', role: 'status'});
  const heldCount = h('span', {});
  const held = h('p', {class: 'held'}, heldCount, h('code', {}, `queue move ${name} ${name}`), ' passes the ready ones on to the subscribers.');
  const links = h('span', {});
  const topics = h('p', {class: 'topics'}, 'Subscribes to ', links);
  let loading = false;

  async function load() {
    loading = true;
    try {
      const {subscriptions} = JSON.parse(await request('GET', `${queuePath(name)}/subscriptions`));
      reconcile(rows, subscriptions, subscription => subscription.queue, makeRow, updateRow);
      setText(errorText, '');
    } catch (error) {
      setText(errorText, `The subscribers cannot be updated: ${error.message}`);
    }
    loading = false;
  }

  return {
    element: h('div', {}, topics, table, errorText, held),
    update(stats, queues) {
      const sources = queues.filter(queue => queue.topic?.subscribers.includes(name)).map(queue => queue.name);
      topics.hidden = sources.length === 0;
      if (links.textContent !== sources.join(', ')) {
        links.replaceChildren(...sources.flatMap((topic, i) => [i ? ', ' : '', link(topic)]));
      }
      const waiting = stats.ready + stats.delayed;
      table.hidden = errorText.hidden = !stats.topic;
      held.hidden = !stats.topic || waiting === 0;
      setText(heldCount, `This topic still holds ${pluralize(waiting, 'message')} that no subscriber got. Its own consumers can receive them, or `);
      if (stats.topic && !loading) {
        load();
      }
    },
  };
}
