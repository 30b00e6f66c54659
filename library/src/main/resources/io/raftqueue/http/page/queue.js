import {h, setAttr, setText} from './dom.js';
import {chart} from './chart.js';
import {dialog, openSendDialog, toast} from './dialogs.js';
import {errorTable} from './errors.js';
import {bytes, count, duration, parseMillis, pluralize, rate} from './format.js';
import {messages} from './json.js';
import {messageList} from './messages.js';
import {openRedriveDialog, redriveList} from './redrives.js';
import {changeDeadLetters, withMoved} from './scan.js';
import {movedList, searchUrl, searchView} from './search.js';
import {queuePath, request} from './server.js';
import {settingsForm} from './settings.js';
import {ratesBetween} from './poller.js';
import {capacityRefusal, updateTag} from './tag.js';
import {tenantsView} from './tenants.js';
import {topicPanel} from './topics.js';

const PAGE_SIZE = 50;
const SPAN = 15 * 60_000;
const STATES = {
  ready: 'Ready: waiting for a worker, in the order sent. Higher priorities are delivered first, and tenants take turns.',
  leased: 'Leased: being processed by a worker.',
  delayed: 'Delayed: sent with a delay, or waiting for a retry.',
  dead: 'Dead letters: messages that failed too often, were rejected, or expired.',
};
const TENANTS = 'tenants';
const SEARCH = 'search';
const SETTINGS = 'settings';

/** The view of one queue: stats, messages by state, and settings. `back` is the URL of the list it was opened from. */
export function queueView(name, initialState, initialParams, poller, back) {
  let state = initialState;
  let params = initialParams;
  const charts = [
    chart('Messages/s', [
      {name: 'sent', className: 'first', value: point => point.sent},
      {name: 'done', className: 'second', value: point => point.done},
    ], rate),
    chart('Ready messages', [{name: 'now', className: 'first', value: point => point.ready}], count),
  ];
  let points = [];
  const tag = h('span', {class: 'tag'});
  const refusal = h('p', {class: 'error-text', role: 'status'});
  const facts = h('p', {class: 'facts'});
  const subscriptions = topicPanel(name);
  const redrives = redriveList(name, () => state === 'dead' || state === SEARCH ? refresh() : poller.pollNow());
  const tabs = [...Object.keys(STATES), TENANTS, SEARCH, SETTINGS].map(tabState => {
    const number = h('b', {});
    return {
      tabState,
      number,
      link: h('a', {href: `#${hash(name, tabState)}`},
        tabState[0].toUpperCase() + tabState.slice(1), ' ', tabState in STATES ? number : null),
    };
  });
  const body = h('div', {class: 'body'});
  const send = h('button', {type: 'button', class: 'primary', onclick: () => openSendDialog(name, refresh)}, 'Send a message');
  const pause = h('button', {type: 'button', onclick: () => setPaused()}, 'Pause');
  const deleteButton = h('button', {type: 'button', class: 'plain', onclick: () => removeQueue()}, 'Delete queue');
  const notFound = h('p', {class: 'none', hidden: true}, `There is no queue ${name}. The first message creates it.`);
  const element = h('div', {class: 'view'},
    h('div', {class: 'heading'},
      h('h1', {}, h('a', {href: back}, 'Queues'), h('span', {class: 'muted'}, ' / '), name), tag,
      h('span', {class: 'gap'}), deleteButton, pause, send),
    notFound,
    h('div', {class: 'charts'}, charts.map(item => item.element)),
    refusal,
    facts,
    subscriptions.element,
    redrives.element,
    h('nav', {class: 'tabs', 'aria-label': 'Messages by state'}, tabs.map(tab => tab.link)),
    body);
  let roles = [];
  let renderedCount = null;
  let loading = false;
  /** Incremented whenever the tab's content becomes outdated, including content that is still loading. */
  let version = 0;
  /** The latest table of errors of each state, whose counts the next one starts with. */
  const errorTables = new Map();

  async function loadHistory() {
    try {
      const {recent} = JSON.parse(await request('GET', `/overview?queue=${encodeURIComponent(name)}&recent=true`));
      points = [...recent.slice(1).map((sample, i) => ratesBetween(recent[i], sample)), ...points];
    } catch {
      // The banner already reports that the node is unreachable or rejects requests; the charts start without history.
    }
  }

  const queue = () => poller.overview?.byName.get(name);

  /** The number of messages in a state. That of the dead letters is an upper bound if they share a dead-letter queue. */
  const inState = listed => (queue()?.[listed] ?? 0) + (listed === 'dead' ? queue()?.deadMoved ?? 0 : 0);

  /** The dead-letter queue, or null if there is none that the token may see. */
  function holder() {
    const stats = poller.overview.byName.get(queue()?.deadLetterQueue);
    return stats ? {name: stats.name, admin: (stats.may ?? poller.overview.may).includes('admin')} : null;
  }

  function invalidate() {
    version++;
    loading = false;
    renderedCount = null;
  }

  function refresh() {
    invalidate();
    poller.pollNow();
  }

  const refreshButton = () => h('button', {type: 'button', onclick: refresh}, 'Refresh');

  async function setPaused() {
    const paused = !queue().paused;
    const affected = queue().topic ? 'the messages that it still holds' : 'its messages';
    try {
      await request('PUT', queuePath(name), {body: JSON.stringify({paused})});
      toast(paused ? `${name} is paused: ${affected} are not delivered.` : `${name} was resumed.`);
    } catch (error) {
      toast(error.message, true);
    }
    poller.pollNow();
  }

  function removeQueue() {
    const {ready, leased, delayed, dead, topic} = queue();
    const sources = poller.overview.queues.filter(other => other.topic?.subscribers.includes(name)).map(other => other.name);
    dialog({
      title: `Delete ${name} with ${pluralize(ready + leased + delayed + dead, 'message')}?`,
      content: [h('p', {}, 'This permanently deletes its settings and all its messages, including leased ones.',
        topic && ` It also ends ${pluralize(topic.subscribers.length, 'subscription')}; the subscribers keep their messages.`,
        sources.length > 0 && ` It also ends its subscription to ${sources.join(', ')}, whose later messages it will miss.`)],
      action: 'Delete queue',
      danger: true,
      onSubmit: async () => {
        await request('DELETE', queuePath(name));
        toast(`${name} was deleted.`);
        poller.pollNow();
        location.hash = '#/';
      },
    });
  }

  /** Returns the bulk actions for the selected state. Their dialogs count when they open, because the list may be old. */
  function bulkActions() {
    if (!roles.includes('admin') || !inState(state) || state === 'leased') {
      return [];
    }
    if (state === 'dead' && holder()?.admin) {
      return [['Requeue all…', confirmRequeueWithMoved], ['Purge…', confirmPurgeWithMoved]].map(([label, onclick]) =>
        h('button', {type: 'button', onclick}, label));
    }
    const button = (label, confirm) => h('button', {type: 'button', onclick: () => queue()[state] ? confirm(queue()) : refresh()}, label);
    return state === 'dead' ? [button('Requeue all…', confirmRequeue), button('Purge…', confirmPurgeDead)] : [button('Purge…', confirmPurge)];
  }

  function confirmRequeueWithMoved() {
    const action = `Requeue up to ${pluralize(inState('dead'), 'dead letter')}`;
    openRedriveDialog(name, 'all=true', holder(), {title: `Requeue all dead letters of ${name}?`, action}, refresh);
  }

  function confirmPurgeWithMoved() {
    const status = h('div', {});
    dialog({
      title: `Purge all dead letters of ${name}?`,
      content: [h('p', {}, `They are permanently deleted, including those that wait in ${holder().name}. Its other messages are kept.`), status],
      action: `Purge up to ${pluralize(inState('dead'), 'dead letter')}`,
      danger: true,
      onSubmit: () => changeDeadLetters('delete', withMoved(`${queuePath(name)}/dead-letters:delete?all=true`, holder()), status, refresh),
    });
  }

  function confirmPurge({ready, delayed}) {
    dialog({
      title: `Purge ${pluralize(ready + delayed, 'message')} of ${name}?`,
      content: [h('p', {}, 'All ready and delayed messages are permanently deleted. Leased messages are deleted instead of being redelivered. Dead letters are kept.')],
      action: `Purge ${pluralize(ready + delayed, 'message')}`,
      danger: true,
      onSubmit: () => purge(''),
    });
  }

  function confirmRequeue({dead}) {
    openRedriveDialog(name, 'all=true', null, {title: `Requeue ${pluralize(dead, 'dead letter')}?`, action: `Requeue ${count(dead)}`}, refresh);
  }

  function confirmPurgeDead({dead}) {
    dialog({
      title: `Purge ${pluralize(dead, 'dead letter')} of ${name}?`,
      content: [h('p', {}, 'They are permanently deleted. All other messages are kept.')],
      action: `Purge ${pluralize(dead, 'dead letter')}`,
      danger: true,
      onSubmit: () => purge('&state=dead'),
    });
  }

  async function purge(query) {
    const response = await request('DELETE', `${queuePath(name)}/messages?timeout=60s${query}`);
    toast(`Purged ${pluralize(JSON.parse(response).purged, 'message')}.`);
    refresh();
  }

  async function load(listed, from, limit = PAGE_SIZE) {
    const response = await request('GET', `${queuePath(name)}/messages?state=${listed}&limit=${limit}${from ? `&from=${from}` : ''}`);
    return messages(response);
  }

  /** If the focus was in the old content, it moves to the search field or the tab, so that a keyboard user keeps the place. */
  function replaceBody(parts) {
    const hadFocus = body.contains(document.activeElement);
    body.replaceChildren(...parts);
    if (hadFocus) {
      const input = body.querySelector('input[type=search]');
      (input ?? tabs.find(tab => tab.tabState === state).link).focus({preventScroll: true});
      input?.select();
    }
  }

  /** Renders the result, unless it became outdated in the meantime. */
  async function show(build) {
    const requested = version;
    loading = true;
    let parts;
    let found = -1;
    try {
      [parts, found] = await build();
    } catch (error) {
      parts = [h('p', {class: 'error-text', role: 'alert'}, error.message), refreshButton()];
    }
    if (requested === version) {
      loading = false;
      replaceBody(parts);
      renderedCount = found;
    }
  }

  async function messagesInState() {
    const listed = state;
    const number = queue()?.[listed] ?? 0;
    const total = inState(listed);
    const list = messageList(name, roles, refresh, {selectable: listed === 'dead'});
    const shown = h('span', {class: 'muted'});
    const more = h('div', {class: 'above', hidden: true}, shown,
      h('button', {type: 'button', onclick: () => addPage(BigInt(list.last()) + 1n).catch(error => toast(error.message, true))}, 'Show more'));

    async function addPage(from) {
      const page = await load(listed, from);
      list.add(page);
      // A page of large messages is short, so only another request tells whether the list goes on.
      more.hidden = page.length === 0 || (await load(listed, BigInt(list.last()) + 1n, 1)).length === 0;
      setText(shown, `Showing the first ${count(list.size())} of ${count(Math.max(list.size() + 1, queue()?.[listed] ?? 0))}.`);
    }

    if (number > 0) {
      await addPage();
    }
    const moved = listed === 'dead' ? holder() : null;
    if (total === 0) {
      errorTables.delete(listed);
    }
    const summary = number === 0 && !moved ? [] : listed === 'leased' ? [await consumers()]
      : listed === 'ready' ? [] : [errors(listed, moved)];
    return [[
      h('div', {class: 'above'}, h('span', {class: 'muted'}, STATES[listed]), h('span', {class: 'gap'}),
        refreshButton(), ...bulkActions()),
      ...summary,
      ...list.size() ? [list.element] : moved ? [] : [h('p', {class: 'none'}, `No ${listed} messages.`)],
      more,
      ...moved ? [movedList(name, roles, moved, refresh)] : [],
    ], total];
  }

  function errors(listed, moved) {
    const table = errorTable(name, listed, roles, moved, refresh, errorTables.get(listed));
    errorTables.set(listed, table);
    return table.element;
  }

  async function consumers() {
    const all = JSON.parse(await request('GET', `${queuePath(name)}/consumers`)).consumers;
    return h('table', {class: 'consumers'}, h('caption', {class: 'visually-hidden'}, 'Consumers'),
      h('thead', {}, h('tr', {}, ['Consumer', 'Node', 'Leased', 'Oldest message'].map((label, i) =>
        h('th', {scope: 'col', class: i > 1 && 'number'}, label)))),
      h('tbody', {}, all.map(consumer => h('tr', {},
        h('th', {scope: 'row'}, consumer.name ?? '(unnamed)'), h('td', {}, consumer.member ?? '–'),
        h('td', {class: 'number'}, count(consumer.leased)),
        h('td', {class: 'number'}, h('a', {href: searchUrl(name, 'id', consumer.firstId)}, consumer.firstId))))));
  }

  async function tenants() {
    return [await tenantsView(name, roles.includes('admin'), refreshButton(), refresh), 0];
  }

  async function search() {
    return [await searchView(name, params, roles, holder(), refresh), 0];
  }

  async function settings() {
    return [[await settingsForm(name, roles.includes('admin'), () => poller.pollNow())], 0];
  }

  loadHistory();

  function update() {
    const stats = queue();
    notFound.hidden = stats != null;
    roles = stats?.may ?? poller.overview.may;
    send.hidden = !roles.includes('send');
    pause.hidden = deleteButton.hidden = !stats || !roles.includes('admin');
    for (const part of [...element.children].slice(2)) {
      part.hidden = !stats;
    }
    if (!stats) {
      return;
    }
    const {at} = poller.overview.now;
    if (at !== points.at(-1)?.at) {
      // The node's history has only the messages that a queue stored, and none that it forwarded.
      points = points.filter(point => at - point.at < SPAN && (point.polled || !stats.topic));
      points.push({at, sent: stats.in, done: stats.out, ready: stats.ready, polled: true});
    }
    for (const item of charts) {
      item.show(points);
    }
    updateTag(tag, stats);
    subscriptions.update(stats, poller.overview.queues);
    // A pause does not stop forwarding.
    pause.hidden ||= stats.topic != null && !stats.paused && stats.ready + stats.leased + stats.delayed === 0;
    redrives.update(roles.includes('admin'), state === 'dead');
    // The issues above the view name only the largest of the affected queues.
    const reported = poller.overview.troubles.some(issue => issue.kind.endsWith('-refused') && issue.queues.includes(name));
    setText(refusal, reported ? '' : capacityRefusal(stats) ?? '');
    setText(pause, stats.paused ? 'Resume' : 'Pause');
    setText(facts, `${bytes(stats.bytes)} waiting`
      + `${stats.diskBytes ? ` · ${bytes(stats.diskBytes)} of disk` : ''}`
      + `${stats.heapBytes ? ` · ${bytes(stats.heapBytes)} of heap` : ''}`
      + `${stats.waitingConsumers ? ` · ${pluralize(stats.waitingConsumers, 'idle consumer')}` : ''}`
      + `${stats.ready ? ` · oldest ${duration(parseMillis(stats.oldestAge))}` : ''}`
      + `${stats.blocked ? ` · ${count(stats.blocked)} blocked by their group` : ''}`
      + `${stats.heldBackBy ? ` · held back by ${stats.heldBackBy}` : ''}`
      + `${stats.failing ? ` · ${rate(stats.failing)} failed/s` : ''}`
      + (stats.topic ? ` · ${count(stats.topic.published)} published · ${count(stats.topic.unmatched)} matched no filter`
        : ` · ${count(stats.sent)} sent · ${count(stats.done)} done since it was created`));
    for (const tab of tabs) {
      tab.link.hidden = tab.tabState === TENANTS && state !== TENANTS && !stats.usesTenants;
      setAttr(tab.link, 'aria-current', tab.tabState === state ? 'page' : null);
      setText(tab.number, tab.tabState in STATES ? count(inState(tab.tabState)) : '');
    }
    // Do not reload a list that the user may be reading, unless it changes between empty and non-empty.
    if (!loading && (renderedCount == null || (state in STATES && (renderedCount === 0) !== (inState(state) === 0)))) {
      show({[TENANTS]: tenants, [SETTINGS]: settings, [SEARCH]: search}[state] ?? messagesInState);
    }
  }

  return {
    element,
    name,
    title: `${name} · RaftQueue`,
    update,
    select(next, nextParams) {
      if (next !== state) {
        body.replaceChildren(h('p', {class: 'none'}, 'Loading…'));
      }
      state = next;
      params = nextParams;
      invalidate();
      update();
    },
  };
}

const hash = (name, state) => `/queues/${encodeURIComponent(name)}${state === 'ready' ? '' : `/${state}`}`;

export const isState = value => value in STATES || value === TENANTS || value === SEARCH || value === SETTINGS;
