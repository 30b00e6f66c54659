// Finds messages of one queue, in all states.

import {h} from './dom.js';
import {messages} from './json.js';
import {messageList, resultView} from './messages.js';
import {scan, withMoved} from './scan.js';
import {queuePath, request} from './server.js';

const PAGE_SIZE = 50;
const FIELDS = {text: 'Any text', id: 'Message id', name: 'Name', key: 'Key', group: 'Group', tenant: 'Tenant', header: 'Header', error: 'Error id'};
const ENDINGS = {
  done: 'was acknowledged',
  dead: 'became a dead letter',
  expired: 'expired before it was processed',
  cancelled: 'was cancelled, replaced, deleted or purged',
  taken: 'was removed without a report of success or failure',
};

/** The URL of a search. */
export const searchUrl = (queue, field, value) =>
  `#/queues/${encodeURIComponent(queue)}/search?${new URLSearchParams({[field]: value})}`;

/** Shows what became of a message that has left its queue, or why the queue cannot tell. */
async function outcomeView(queue, id, notFound) {
  let outcome;
  try {
    [outcome] = messages(`[${(await request('GET', `${queuePath(queue)}/messages/${encodeURIComponent(id)}/outcome`)).trim()}]`);
  } catch (error) {
    return h('p', {class: 'none', role: 'alert'}, notFound, error.status !== 404 && ` (${error.message})`);
  }
  const {state} = outcome;
  if (!ENDINGS[state]) {
    return h('p', {class: 'none', role: 'alert'}, notFound, state === 'unknown' ? ' (its outcome is not known either)' : ` (it is ${state} again)`);
  }
  return endingView(outcome);
}

/** Shows what became of the newest message with this key, if it has left a queue that keeps outcomes. */
async function endingByKey(queue, key) {
  try {
    const [outcome] = messages(`[${(await request('GET', `${queuePath(queue)}/messages:outcome?key=${encodeURIComponent(key)}`)).trim()}]`);
    return ENDINGS[outcome.state] && (outcome.state !== 'dead' || outcome.movedTo) ? [endingView(outcome)] : [];
  } catch (error) {
    if (error.status === 400) { // the queue keeps no outcomes, or the text is no key
      return [];
    }
    throw error;
  }
}

function endingView(outcome) {
  const {state, error, movedTo, movedId, contentType} = outcome;
  return h('div', {class: 'detail outcome'},
    h('p', {}, h('span', {class: state === 'dead' ? 'tag critical' : 'tag'}, state),
      ` Message ${outcome.id} ${ENDINGS[state]}${state !== 'done' ? '' : contentType ? ', with this result' : ', without a result'}.`,
      movedTo && [' It moved to ', h('a', {href: searchUrl(movedTo, 'id', movedId)}, `message ${movedId} of ${movedTo}`), '.']),
    error && h('p', {class: 'error-text'}, error),
    contentType && resultView(outcome));
}

/** Returns the search form and the results for the criterion in `params`. */
export async function searchView(queue, params, roles, holder, onChange) {
  const field = Object.keys(FIELDS).find(name => params.has(name)) ?? 'text';
  const value = params.get(field) ?? '';
  const select = h('select', {'aria-label': 'Search by'},
    Object.entries(FIELDS).map(([name, label]) => h('option', {value: name, selected: name === field}, label)));
  const input = h('input', {type: 'search', value, required: true, 'aria-label': 'Search for', placeholder: 'A-17, or for a header, name=value'});
  const form = h('form', {class: 'above search', role: 'search', onsubmit: event => {
    event.preventDefault();
    const url = searchUrl(queue, select.value, input.value.trim());
    if (location.hash === url) {
      onChange();
    } else {
      location.hash = url;
    }
  }}, select, input, h('button', {class: 'primary'}, 'Search'));
  if (!value) {
    return [form, h('p', {class: 'none'}, 'Searches ready, leased and delayed messages and dead letters. Any text also looks in names, keys, groups, tenants, headers and errors. With keepOutcomes, a message id or a key also finds a finished message.')];
  }
  const list = messageList(queue, roles, onChange, {holder, showState: true, expanded: field === 'id'});
  if (field === 'id') {
    try {
      list.add(messages(`[${(await request('GET', `${queuePath(queue)}/messages/${encodeURIComponent(value)}`)).trim()}]`));
      return [form, list.element];
    } catch (error) {
      return [form, error.status === 404 ? await outcomeView(queue, value, error.message) : h('p', {class: 'none', role: 'alert'}, error.message)];
    }
  }
  const ending = field === 'key' ? await endingByKey(queue, value) : [];
  const none = h('p', {class: 'none', hidden: true}, 'No message matches. Messages that were consumed are not kept.');
  const query = new URLSearchParams({[field]: value, limit: PAGE_SIZE, ...field === 'error' && {state: 'dead'}});
  let sincePause = 0;
  const progress = scan('GET', withMoved(`${queuePath(queue)}/messages:search?${query}`, holder), (page, response) => {
    list.add(messages(response), page.deadLetterQueue);
    sincePause += page.messages.length;
    return sincePause < PAGE_SIZE;
  }, complete => {
    sincePause = 0;
    none.hidden = !complete || list.size() + ending.length > 0;
  });
  return [form, ...ending, progress, list.element, none];
}

/** Returns the list of the dead letters that wait in the dead-letter queue, which may also hold those of other queues. */
export function movedList(queue, roles, holder, onChange) {
  const list = messageList(queue, roles, onChange, {holder, selectable: true});
  const none = h('p', {class: 'none', hidden: true}, `No dead letters of ${queue} wait in ${holder.name}.`);
  let sincePause = 0;
  const progress = scan('GET', [`${queuePath(queue)}/messages:search?moved=true&limit=${PAGE_SIZE}`], (page, response) => {
    list.add(messages(response), page.deadLetterQueue);
    sincePause += page.messages.length;
    return sincePause < PAGE_SIZE;
  }, complete => {
    sincePause = 0;
    progress.hidden = complete;
    none.hidden = !complete || list.size() > 0;
  });
  const link = h('a', {href: `#/queues/${encodeURIComponent(holder.name)}`}, holder.name);
  return h('div', {class: 'moved'}, h('div', {class: 'above'}, h('span', {class: 'muted'}, 'Moved to ', link, ', and listed by their ids there.')),
    list.element, progress, none);
}
