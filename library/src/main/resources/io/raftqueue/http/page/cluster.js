import {h, reconcile, setAttr, setText} from './dom.js';
import {chart} from './chart.js';
import {dialog, openSendDialog, toast} from './dialogs.js';
import {bytes, count, duration, formatTime, millis, parseMillis, pluralize, rate} from './format.js';
import {queueTable} from './queues.js';
import {login, queuePath, request} from './server.js';

const MAX_CHANGES = 5;

/** Returns the URL of another node's web UI, or null if its HTTP address is unknown. */
export function webUiUrl(member) {
  const colon = member.httpAddress.lastIndexOf(':');
  if (colon < 0) {
    return null;
  }
  const httpHost = member.httpAddress.slice(0, colon);
  const host = httpHost && httpHost !== '0.0.0.0' && httpHost !== '[::]'
    ? httpHost : member.raftAddress.slice(0, member.raftAddress.lastIndexOf(':'));
  return `${location.protocol}//${host}${member.httpAddress.slice(colon)}/`;
}

/** The home view: charts, nodes and all queues. */
export function clusterView(options, poller) {
  const charts = [
    chart('Messages/s', [
      {name: 'sent', className: 'first', value: point => point.sent},
      {name: 'done', className: 'second', value: point => point.done},
    ], rate),
    chart('Ready messages', [{name: 'now', className: 'first', value: point => point.ready}], count),
    chart('Commit latency', [{name: 'mean', className: 'first', value: point => point.latency}], millis),
  ];
  const members = h('tbody', {});
  const usage = h('span', {class: 'muted wide'});
  const changes = h('ul', {class: 'changes muted', 'aria-label': 'Latest changes of the members', hidden: true});
  const nodes = h('section', {'aria-labelledby': 'nodes'},
    h('div', {class: 'heading'}, h('h2', {id: 'nodes'}, 'Nodes'), h('span', {class: 'gap'}), usage),
    h('table', {class: 'members'},
      h('thead', {}, h('tr', {}, ['Node', 'Role', 'Lag', 'Last contact', 'Disk', 'Raft address', ''].map((label, i) =>
        h('th', {scope: 'col', class: ['', '', 'number', 'number', 'wide', 'wide', 'wide'][i]}, label || h('span', {class: 'visually-hidden'}, 'Actions'))))),
      members),
    changes);
  const queues = queueTable(options);
  const send = h('button', {type: 'button', onclick: () => openSendDialog(null, () => poller.pollNow())}, 'Send a message');
  const create = h('button', {type: 'button', onclick: () => newQueue(poller)}, 'New queue');
  const empty = h('div', {class: 'empty', hidden: true},
    h('p', {}, 'There are no queues yet. Sending a message creates one:'),
    h('pre', {}, `curl ${location.protocol === 'https:' ? '--cacert certs/ca.pem ' : ''}`
      + `${login.token ? '-H "Authorization: Bearer $TOKEN" ' : ''}-d hello ${location.origin}/queues/orders/messages`));
  const element = h('div', {class: 'view'},
    h('h1', {class: 'visually-hidden'}, 'Cluster'),
    h('div', {class: 'charts'}, charts.map(item => item.element)),
    nodes,
    h('section', {'aria-labelledby': 'queues'},
      h('div', {class: 'heading'}, h('h2', {id: 'queues'}, 'Queues'), queues.number, queues.filter,
        h('span', {class: 'gap'}), create, send),
      queues.table, queues.none, empty));

  return {
    element,
    title: 'RaftQueue',
    filter: queues.filter,
    update() {
      const {overview, points} = poller;
      for (const item of charts) {
        item.show(points);
      }
      nodes.hidden = !overview.members;
      setText(usage, describeUsage(overview));
      const admin = overview.may.includes('admin');
      reconcile(members, overview.members ?? [], member => member.id, member => memberRow(member, poller),
        (row, member) => updateMember(row, member, overview, admin));
      const latest = (overview.voters?.changes ?? []).slice(-MAX_CHANGES).map(describeChange);
      changes.hidden = latest.length === 0;
      reconcile(changes, latest, text => text, text => h('li', {}, text), () => {});
      create.hidden = !admin;
      send.hidden = !overview.may.includes('send');
      empty.hidden = overview.queues.length > 0;
      queues.table.hidden = overview.queues.length === 0;
      queues.filter.hidden = overview.queues.length === 0;
      queues.show(overview.queues);
    },
  };
}

/** Describes what the node that responded uses of the limits that all queues share. */
function describeUsage({node, figures}) {
  if (figures?.state_heap_bytes == null) {
    return '';
  }
  const share = (used, limit) => limit == null ? bytes(used) : `${bytes(used)} of ${bytes(limit)}`;
  return `${node}: heap ${share(figures.state_heap_bytes, figures.state_heap_limit_bytes)}`
    + ` · disk ${share(figures.backlog_disk_bytes, figures.backlog_disk_limit_bytes)}`
    + ` · ${pluralize(figures.http_connections ?? 0, 'connection')} · ${pluralize(figures.http_waits ?? 0, 'long poll')}`;
}

function describeChange({at, description}) {
  return `${new Date(at).toLocaleDateString()} ${formatTime(at)}: ${description}.`;
}

function memberRow(member, poller) {
  const page = member.self ? null : webUiUrl(member);
  return h('tr', {},
    h('th', {scope: 'row'}, h('div', {}, page ? h('a', {href: page}, member.id) : member.id,
      member.self && h('span', {class: 'tag wide'}, 'this node'))),
    h('td', {}, h('span', {class: 'role'}), ' ', h('span', {class: 'tag vote'})),
    h('td', {class: 'number'}), h('td', {class: 'number'}), h('td', {class: 'wide'}),
    h('td', {class: 'wide muted'}, member.raftAddress),
    h('td', {class: 'wide end'}, !member.self
      && h('button', {type: 'button', class: 'plain on-hover', 'aria-label': `Remove ${member.id}`, onclick: () => remove(member, poller)}, 'Remove')));
}

function updateMember(row, member, overview, admin) {
  const role = row.querySelector('.role');
  setText(role, member.standby && member.role === 'Learner' ? 'Standby' : member.role);
  setText(row.querySelector('.vote'), overview.voters && member.voter ? 'votes' : '');
  setAttr(role, 'class', `role ${member.role.toLowerCase()}`);
  const [, , lag, contact, disk, , actions] = row.cells;
  // A follower knows its own lag, but only the leader knows that of the others.
  const behind = member.lag ?? (member.self && overview.leader ? overview.figures.lag_entries : null);
  const leader = overview.members.find(other => other.id === overview.leader && !other.self);
  const leaderPage = behind == null && member.role !== 'Leader' && leader && webUiUrl(leader);
  if (!leaderPage) {
    setText(lag, behind == null || member.role === 'Leader' ? '–' : count(behind));
  } else if (lag.firstElementChild?.getAttribute('href') !== leaderPage) {
    lag.replaceChildren(h('a', {href: leaderPage, title: `Only the leader, ${leader.id}, knows this lag`}, 'see leader'));
  }
  setText(contact, member.self ? '–' : member.lastContact ? `${duration(parseMillis(member.lastContact))} ago` : 'never');
  const free = overview.figures.disk_free_bytes;
  setText(disk, overview.disksNearlyFull.includes(member.id) ? 'nearly full'
    : member.self && free ? `${bytes(free)} free` : member.reachable ? 'OK' : '–');
  setAttr(disk, 'class', overview.disksNearlyFull.includes(member.id) ? 'wide critical' : 'wide');
  setAttr(row, 'class', member.reachable || member.self ? null : 'offline');
  if (actions.firstChild) {
    actions.firstChild.hidden = !admin;
  }
}

function remove(member, poller) {
  const others = poller.overview.members.filter(other => other.voter && other.id !== member.id).length;
  dialog({
    title: `Remove ${member.id} from the cluster?`,
    content: [h('p', {}, poller.overview.voters && member.reachable ? 'Stop it first: this cluster does not remove a member that is running.'
      : `It stops replicating and no longer counts toward the majority: ${Math.floor(others / 2) + 1} of the other `
      + `${others} nodes must then be up. Its process keeps running until you stop it.`)],
    action: `Remove ${member.id}`,
    danger: true,
    onSubmit: async () => {
      await request('DELETE', `/members/${encodeURIComponent(member.id)}`);
      toast(`${member.id} was removed.`);
      poller.pollNow();
    },
  });
}

function newQueue(poller) {
  dialog({
    title: 'New queue',
    content: [h('label', {class: 'field'}, h('span', {}, 'Name'),
      h('input', {name: 'name', required: true, autofocus: true, pattern: '[A-Za-z0-9._\\-]{1,128}'}),
      h('small', {}, 'Letters, digits, dot, dash and underscore.'))],
    action: 'Create',
    onSubmit: async form => {
      const name = form.get('name');
      if (poller.overview.byName.has(name)) {
        throw new Error(`Queue ${name} already exists.`);
      }
      await request('PUT', queuePath(name));
      poller.pollNow();
      location.hash = `#/queues/${encodeURIComponent(name)}`;
    },
  });
}
