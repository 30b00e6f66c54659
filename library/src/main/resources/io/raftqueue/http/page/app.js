import {clusterView, webUiUrl} from './cluster.js';
import {loginForm} from './dialogs.js';
import {h, reconcile, s, setAttr, setText} from './dom.js';
import {formatTime, pluralize} from './format.js';
import {isState, queueView} from './queue.js';
import {searchUrl} from './search.js';
import {login} from './server.js';
import {Poller} from './poller.js';

const main = document.getElementById('main');
const nodeName = h('span', {class: 'node-name'});
const live = h('span', {class: 'live'});
const signOut = h('button', {type: 'button', class: 'plain', hidden: !login.token, onclick: () => {
  login.token = null;
  location.reload();
}}, 'Sign out');
document.getElementById('top').append(
  h('a', {class: 'logo', href: '#/'}, s('svg', {viewBox: '0 0 18 14', 'aria-hidden': 'true'}, s('path', {d: 'M1 2h16M1 7h16M1 12h9'})), 'RaftQueue'),
  nodeName, h('span', {class: 'gap'}), live, signOut);

const issueList = h('ul', {class: 'issues', 'aria-label': 'Health issues', 'aria-live': 'polite'});
const healthy = h('p', {class: 'healthy'});
const content = h('div', {class: 'content', hidden: true});
const options = {filter: '', sort: 'name', descending: false, address: '#/', changed: updateUrl};
const poller = new Poller(update, showLogin);
const cluster = clusterView(options, poller);
let view = null;

/** Stores the filter and sort order in the URL, so that a link reproduces the view. */
function updateUrl() {
  const query = new URLSearchParams();
  if (options.filter) {
    query.set('filter', options.filter);
  }
  if (options.sort !== 'name' || options.descending) {
    query.set('sort', (options.descending ? '-' : '') + options.sort);
  }
  options.address = `#/${query.size ? `?${query}` : ''}`;
  history.replaceState(null, '', options.address);
}

/** Renders the view for the current URL. Returns false if only the tab of the same view changed. */
function route() {
  const [path, query] = location.hash.slice(1).split('?');
  const [, kind, name, state = 'ready'] = path.split('/');
  if (kind === 'queues' && name && view?.name === decodeURIComponent(name) && poller.overview) {
    view.select(isState(state) ? state : 'ready', new URLSearchParams(query));
    return false;
  } else if (kind === 'queues' && name) {
    view = queueView(decodeURIComponent(name), isState(state) ? state : 'ready', new URLSearchParams(query), poller, options.address);
  } else {
    const params = new URLSearchParams(query);
    options.filter = params.get('filter') ?? '';
    options.sort = (params.get('sort') ?? 'name').replace('-', '');
    options.descending = (params.get('sort') ?? '').startsWith('-');
    options.address = location.hash || '#/';
    view = cluster;
  }
  document.title = view.title;
  content.replaceChildren(view.element);
  if (poller.overview) {
    update();
  }
  return true;
}

/** Returns the description of an issue, with its queue names as links. */
function linkQueueNames(issue) {
  if (issue.kind.endsWith('-short')) {
    return issue.what.split(/(?<=\bqueue )(\S+)/).map((part, i) =>
      i % 2 && issue.queues.includes(part) ? h('a', {href: `#/queues/${encodeURIComponent(part)}`}, part) : part);
  }
  const names = issue.queues.join(', ');
  // Match whole words, because a queue may be named "in".
  const at = names ? ` ${issue.what} `.search(new RegExp(` ${names.replaceAll('.', '\\.')}(?=:? )`)) : -1;
  if (at < 0) {
    return [issue.what];
  }
  const state = {'dead-letters': '/dead', 'deliveries-fail': '/delayed', 'tenant-full': '/tenants'}[issue.kind] ?? '';
  const links = issue.queues.flatMap((queue, i) =>
    [i ? ', ' : '', h('a', {href: `#/queues/${encodeURIComponent(queue)}${state}`}, queue)]);
  return [issue.what.slice(0, at), ...links, issue.what.slice(at + names.length)];
}

function healthySummary(members) {
  const live = members.filter(member => member.reachable || member.self);
  const voters = live.filter(member => member.voter).length;
  const standbys = live.filter(member => member.standby).length;
  const tolerated = voters - Math.floor(members.filter(member => member.voter).length / 2) - 1;
  const up = standbys ? `${pluralize(voters, 'voter')} and ${pluralize(standbys, 'standby')} are`
    : `${pluralize(voters, 'node')} ${voters === 1 ? 'is' : 'are'}`;
  return `Healthy. ${up} up: `
    + (tolerated === 0 ? `if ${standbys ? 'a voter' : voters === 1 ? 'it' : 'one'} fails, the cluster is unavailable until it is back.` : `the cluster tolerates ${pluralize(tolerated, 'node failure')}.`);
}

function connectionIssue() {
  // Behind a load balancer, the last node that responded is not the one that failed, and links to nodes would bypass it.
  const {loadBalanced} = poller;
  const others = loadBalanced ? [] : (poller.overview?.members ?? []).filter(member => !member.self && webUiUrl(member));
  const node = loadBalanced ? 'The server' : poller.overview?.node ?? 'This node';
  const check = loadBalanced ? 'The data shown is stale. Check the load balancer and the nodes behind it.'
    : 'Check that it is running and that the network is up.';
  return {
    kind: 'unreachable',
    grave: true,
    what: poller.rejection ? `${node} rejected the request: ${poller.rejection}` : `${node} has not responded since ${formatTime(poller.unreachableSince)}`,
    cure: poller.rejection ? '' : others.length ? 'The data shown is stale. Switch to ' : check,
    queues: [],
    links: poller.rejection ? [] : others,
  };
}

function update() {
  const {overview, unreachableSince} = poller;
  // On a queue's page, hide non-critical issues that do not concern that queue.
  const issues = unreachableSince ? [connectionIssue()]
    : overview.troubles.filter(issue => !view.name || issue.grave || issue.queues.includes(view.name));
  reconcile(issueList, issues, issue => JSON.stringify(issue), issue => h('li', {class: issue.grave ? 'critical' : null},
    h('strong', {}, linkQueueNames(issue)), ' ',
    h('span', {}, issue.cure,
      issue.messageId && [' ', h('a', {href: searchUrl(issue.queues[0], 'id', issue.messageId)}, `Open message ${issue.messageId}`)],
      (issue.links ?? []).flatMap((member, i) => [i ? ', ' : '', h('a', {href: webUiUrl(member)}, member.id)]))),
  () => {});
  issueList.hidden = issues.length === 0;
  healthy.hidden = issues.length > 0 || !overview?.members || overview.troubles.length > 0;
  setText(healthy, healthy.hidden ? '' : healthySummary(overview.members));
  setAttr(content, 'class', unreachableSince ? 'content stale' : 'content');
  setAttr(live, 'class', unreachableSince ? 'live off' : 'live');
  setText(live, !unreachableSince ? 'live' : poller.rejection ? 'rejected' : 'no response');
  content.hidden = !overview;
  if (overview) {
    setText(nodeName, `${overview.cluster ? `cluster ${overview.cluster} · ` : ''}${overview.node}`);
    if (!unreachableSince) {
      view.update();
    }
  }
}

function showLogin() {
  const errorMessage = login.token && 'Sign-in failed: this token is not in the access file of the node.';
  login.token = null;
  signOut.hidden = true;
  live.hidden = true;
  // Reload after sign-in, so that no data remains that only the old token could see.
  main.replaceChildren(loginForm(errorMessage, () => location.reload()));
  main.querySelector('[type=password]').focus();
}

/** The scroll position of each view, restored when the user navigates back. */
const scrollPositions = new Map();
history.scrollRestoration = 'manual';
addEventListener('hashchange', event => {
  scrollPositions.set(event.oldURL, scrollY);
  document.querySelector('dialog')?.close();
  if (route()) {
    main.focus({preventScroll: true});
    scrollTo(0, scrollPositions.get(event.newURL) ?? 0);
  }
});
addEventListener('keydown', event => {
  if (event.key === '/' && view.filter && !event.target.closest('input, textarea, dialog')) {
    event.preventDefault();
    view.filter.focus();
  }
});
route();
main.replaceChildren(issueList, healthy, content);
poller.pollNow();
