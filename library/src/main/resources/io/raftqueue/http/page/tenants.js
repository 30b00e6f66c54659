// The largest tenants of a queue.

import {dialog, toast} from './dialogs.js';
import {h} from './dom.js';
import {count, duration, parseMillis, pluralize} from './format.js';
import {searchUrl} from './search.js';
import {queuePath, request} from './server.js';

const MAX_ROWS = 100;
const PURGE_TIMEOUT = 10 * 60_000;
const COUNTS = {ready: 'Ready', leased: 'Leased', delayed: 'Delayed', dead: 'Dead'};

const load = async queue => JSON.parse(await request('GET', `${queuePath(queue)}/tenants?limit=${MAX_ROWS}`)).tenants;

/** Returns the content of the Tenants tab. */
export async function tenantsView(queue, admin, refreshButton, onChange) {
  const tenants = await load(queue);

  /** Counts again, because the table may be old. */
  async function confirmPurge(name) {
    const tenant = (await load(queue)).find(each => each.name === name);
    const messages = tenant ? pluralize(tenant.ready + tenant.delayed, 'message') : 'all messages';
    dialog({
      title: `Purge ${messages} of tenant ${name}?`,
      content: [h('p', {}, 'Its ready and delayed messages are permanently deleted. Its leased messages are deleted instead of being redelivered. Its dead letters and the other tenants are kept.')],
      action: `Purge ${messages}`,
      danger: true,
      onSubmit: async () => {
        const response = await request('DELETE', `${queuePath(queue)}/tenants/${encodeURIComponent(name)}?timeout=60s`, {timeout: PURGE_TIMEOUT});
        toast(`Purged ${pluralize(JSON.parse(response).purged, 'message')} of tenant ${name}.`);
        onChange();
      },
    });
  }

  const numberClass = state => state === 'ready' ? 'number' : 'number wide';
  const row = tenant => h('tr', {},
    h('th', {scope: 'row'}, h('a', {href: searchUrl(queue, 'tenant', tenant.name)}, tenant.name),
      tenant.throttledBy && [' ', h('span', {class: 'tag'}, `throttled by ${tenant.throttledBy}`)],
      tenant.refusedBy && [' ', h('span', {class: 'tag critical'}, `refused by ${tenant.refusedBy}`)]),
    Object.keys(COUNTS).map(state => h('td', {class: numberClass(state)}, count(tenant[state]))),
    h('td', {class: 'number wide'}, tenant.ready ? duration(parseMillis(tenant.oldestAge)) : '–'),
    admin && h('td', {class: 'end'}, tenant.ready + tenant.leased + tenant.delayed > 0 && h('button', {
      type: 'button',
      'aria-label': `Purge tenant ${tenant.name}`,
      onclick: () => confirmPurge(tenant.name).catch(error => toast(error.message, true)),
    }, 'Purge…')));

  return [
    h('div', {class: 'above'},
      h('span', {class: 'muted'}, tenants.length < MAX_ROWS ? 'Tenants, the largest first.' : `The ${MAX_ROWS} largest tenants.`, ' Messages without a tenant are not listed.'),
      h('span', {class: 'gap'}), refreshButton),
    tenants.length === 0 ? h('p', {class: 'none'}, 'No message has a tenant.') : h('table', {class: 'tenants'},
      h('caption', {class: 'visually-hidden'}, 'Tenants'),
      h('thead', {}, h('tr', {}, h('th', {scope: 'col'}, 'Tenant'),
        Object.entries(COUNTS).map(([state, label]) => h('th', {scope: 'col', class: numberClass(state)}, label)),
        h('th', {scope: 'col', class: 'number wide'}, 'Oldest'),
        admin && h('th', {scope: 'col', class: 'actions'}, h('span', {class: 'visually-hidden'}, 'Actions')))),
      h('tbody', {}, tenants.map(row))),
  ];
}
