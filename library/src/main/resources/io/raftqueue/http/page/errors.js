// The messages of a queue, grouped by error.

import {dialog} from './dialogs.js';
import {h, reconcile, setText} from './dom.js';
import {count, duration, pluralize} from './format.js';
import {errorTexts, openRedriveDialog} from './redrives.js';
import {changeDeadLetters, scan, withMoved} from './scan.js';
import {searchUrl} from './search.js';
import {queuePath} from './server.js';

const MAX_GROUPS = 1_000;
/** With more groups than this, the quoted text of a family is taken for data, and the family for one cause. */
const MAX_GROUPS_OF_FAMILY = 20;
const MAX_ROWS = 20;

const ago = time => Number.isFinite(time) ? `${duration(Math.max(0, Date.now() - time))} ago` : '–';
const mostFrequentFirst = groups => [...groups.values()].sort((a, b) => b.count - a.count);

/**
 * Counts the dead letters, or the messages that await a retry, by error. `holder` is the dead-letter queue, or null.
 * Counting a long queue takes minutes, so the counts of the `previous` table, if any, are shown until the new ones can replace them.
 */
export function errorTable(queue, state, roles, holder, onChange, previous) {
  const dead = state === 'dead';
  const groups = new Map();
  const current = {groups, withError: 0, complete: false};
  let displayed = previous?.displayed() ?? current;
  let maxRows = previous?.maxRows() ?? MAX_ROWS;
  const outdated = h('p', {class: 'muted'}, 'These counts may be outdated. They are replaced when the messages have been counted again.');
  const rows = h('tbody', {});
  const table = h('table', {class: 'errors', hidden: true}, h('caption', {class: 'visually-hidden'}, 'Errors'),
    h('thead', {}, h('tr', {}, h('th', {scope: 'col'}, 'Error'), h('th', {scope: 'col', class: 'number'}, 'Count'),
      dead && ['First died', 'Last died'].map(label => h('th', {scope: 'col', class: 'number wide'}, label)),
      dead && h('th', {scope: 'col', class: 'actions'}, h('span', {class: 'visually-hidden'}, 'Actions')))),
    rows);
  const rest = h('button', {type: 'button', class: 'plain', hidden: true, onclick: () => {
    maxRows = MAX_GROUPS;
    draw();
  }});
  const progress = scan('GET', withMoved(`${queuePath(queue)}/errors?state=${state}`, holder), page => {
    for (const part of page.errors) {
      current.withError += part.count;
      add({...part, first: Date.parse(part.firstDiedAt) || Infinity, last: Date.parse(part.lastDiedAt) || -Infinity});
    }
    mergeLargeFamilies();
    // The rarest make room: otherwise many unique errors would hide a frequent one that starts later.
    for (const group of mostFrequentFirst(groups).slice(MAX_GROUPS)) {
      groups.delete(group.id);
    }
    if (!displayed.complete && current.withError >= displayed.withError) {
      displayed = current;
    }
    draw();
  }, complete => {
    progress.hidden = current.complete = complete;
    if (complete) {
      displayed = current;
      draw();
    }
  });

  function add(part) {
    const group = groups.get(part.id);
    if (group) {
      group.count += part.count;
      group.first = Math.min(group.first, part.first);
      group.last = Math.max(group.last, part.last);
    } else {
      groups.set(part.id, part);
    }
  }

  function mergeLargeFamilies() {
    const members = [...groups.values()].filter(group => group.familyId);
    const sizes = new Map();
    for (const {familyId} of members) {
      sizes.set(familyId, (sizes.get(familyId) ?? 0) + 1);
    }
    for (const {familyId, familyPattern, ...member} of members) {
      if (sizes.get(familyId) > MAX_GROUPS_OF_FAMILY || groups.has(familyId)) {
        groups.delete(member.id);
        add({...member, id: familyId, pattern: familyPattern});
      }
    }
  }

  function draw() {
    const shown = mostFrequentFirst(displayed.groups).slice(0, maxRows);
    reconcile(rows, shown, group => group.id, makeRow, (row, group) => {
      setText(row.cells[1], count(group.count));
      if (dead) {
        setText(row.cells[2], ago(group.first));
        setText(row.cells[3], ago(group.last));
      }
    });
    const others = displayed.withError - shown.reduce((sum, group) => sum + group.count, 0);
    table.hidden = shown.length === 0;
    outdated.hidden = table.hidden || displayed === current;
    rest.hidden = others === 0;
    rest.disabled = shown.length === displayed.groups.size;
    setText(rest, `${pluralize(others, 'more message')} with other errors`);
  }

  function makeRow(group) {
    errorTexts.set(group.id, group.pattern);
    const link = dead ? searchUrl(queue, 'error', group.id) : searchUrl(queue, 'id', group.exampleId);
    return h('tr', {}, h('th', {scope: 'row'}, h('a', {href: link, title: group.example}, group.pattern || '(blank)')),
      h('td', {class: 'number'}),
      dead && [h('td', {class: 'number wide'}), h('td', {class: 'number wide'}), h('td', {class: 'end'}, roles.includes('admin') && (!holder || holder.admin) && [
        h('button', {type: 'button', onclick: () => confirmRequeue(group)}, 'Requeue these…'), ' ',
        h('button', {type: 'button', onclick: () => confirmDelete(group)}, 'Delete these…')])]);
  }

  function question(group, verb, warning = '') {
    // An outdated count is neither an upper nor a lower bound. A row outlives the count that created it, hence the lookup.
    const counted = displayed === current && groups.get(group.id);
    const number = counted ? `${current.complete ? '' : 'at least '}${pluralize(counted.count, 'dead letter')}` : 'all dead letters';
    return {
      title: `${verb} ${number} with this error?`,
      content: [h('pre', {class: 'error-text'}, group.pattern), h('p', {}, warning, 'It includes those that have died of this error since they were counted.')],
      action: `${verb} ${counted ? number : 'all with this error'}`,
    };
  }

  function confirmRequeue(group) {
    openRedriveDialog(queue, `error=${group.id}`, holder, question(group, 'Requeue'), onChange);
  }

  function confirmDelete(group) {
    const {title, content, action} = question(group, 'Delete', 'This cannot be undone. ');
    const status = h('div', {});
    dialog({
      title,
      content: [...content, status],
      action,
      danger: true,
      onSubmit: async () => {
        await changeDeadLetters('delete', withMoved(`${queuePath(queue)}/dead-letters:delete?error=${group.id}`, holder), status, onChange);
        // Otherwise the group would be listed until the recount ends, as if the deletion had failed.
        displayed.withError -= displayed.groups.get(group.id)?.count ?? 0;
        displayed.groups.delete(group.id);
        draw();
      },
    });
  }

  draw();
  return {element: h('div', {class: 'by-error'}, progress, outdated, table, rest), displayed: () => displayed, maxRows: () => maxRows};
}
