// Polls the node's overview every few seconds while the page is visible.

import {HttpError, request} from './server.js';

const INTERVAL = 1_500;
/** A long list costs the node more, so it is polled less often. */
const INTERVAL_PER_QUEUE = 0.4;
/** The delay after the first response, which is shorter because rates need two samples. */
const INITIAL_INTERVAL = 700;
const MIN_TIMEOUT = 2_500;
const MAX_TIMEOUT = 20_000;
const RATE_WINDOW = 5_000;
/** Long enough to hold an earlier sample of each node behind a load balancer. */
const MAX_SAMPLE_AGE = 3 * RATE_WINDOW;
const SPAN = 15 * 60_000;

/** Returns the rates between two samples, as a chart point. */
export function ratesBetween(a, b) {
  const seconds = Math.max(0.5, (b.at - a.at) / 1000);
  // Each node counts only its own commits, whereas the other counters are replicated.
  const commits = a.node === b.node ? b.commits - a.commits : 0;
  return {
    at: b.at,
    sent: Math.max(0, b.sent - a.sent) / seconds,
    done: Math.max(0, b.done - a.done) / seconds,
    ready: b.ready,
    latency: commits > 0 ? 1000 * (b.commitSeconds - a.commitSeconds) / commits : null,
  };
}

const accepted = queue => queue.sent + (queue.topic?.published ?? 0);

export class Poller {
  /** The latest response, or null. */
  overview = null;
  points = [];
  /** When the node stopped responding; null while it responds. */
  unreachableSince = null;
  /** Whether more than one node has responded. It is then unknown which node a failed request went to. */
  loadBalanced = false;
  #recent = [];
  #timer = null;
  #polling = false;
  #failures = 0;
  /** Adapts to the response time: otherwise every poll over a slow link or to a busy node would time out. */
  #timeout = MIN_TIMEOUT;

  /** `onChange` runs after each response or failure; `onUnauthorized` runs when the node requires a token. */
  constructor(onChange, onUnauthorized) {
    this.onChange = onChange;
    this.onUnauthorized = onUnauthorized;
    document.addEventListener('visibilitychange', () => this.pollNow());
  }

  /** Polls immediately, for example after a change. */
  pollNow() {
    clearTimeout(this.#timer);
    if (!document.hidden && !this.#polling) {
      this.#poll();
    }
  }

  async #poll() {
    this.#polling = true;
    let delay = INTERVAL;
    const start = performance.now();
    try {
      const last = this.#recent.at(-1);
      const withHistory = !last || Date.now() - last.receivedAt > MAX_SAMPLE_AGE;
      const overview = JSON.parse(await request('GET', `/overview${withHistory ? '?recent=true' : ''}`, {timeout: this.#timeout}));
      this.#add(overview, withHistory);
      this.unreachableSince = null;
      this.#failures = 0;
      delay = withHistory ? INITIAL_INTERVAL : Math.max(INTERVAL, INTERVAL_PER_QUEUE * overview.queues.length);
      this.onChange();
    } catch (error) {
      if (error instanceof HttpError && error.status === 401) {
        this.#polling = false;
        this.onUnauthorized();
        return;
      }
      this.rejection = error instanceof HttpError ? error.message : null;
      this.#failures++;
      delay = this.#failures === 1 ? 200 : INTERVAL;
      if (this.#failures > 1 || error.name === 'TimeoutError') {
        this.unreachableSince ??= Date.now();
        this.onChange();
      }
    }
    this.#timeout = Math.min(Math.max(Math.round(2 * (performance.now() - start)), MIN_TIMEOUT), MAX_TIMEOUT);
    this.#polling = false;
    if (!document.hidden) {
      this.#timer = setTimeout(() => this.#poll(), delay);
    }
  }

  #add(overview, withHistory) {
    if (withHistory) {
      const samples = overview.recent ?? [];
      this.points = samples.slice(1).map((sample, i) => ratesBetween(samples[i], sample));
      this.#recent = [];
    }
    const {now} = overview;
    now.node = overview.node;
    overview.receivedAt = Date.now();
    overview.byName = new Map(overview.queues.map(queue => [queue.name, queue]));
    // Prefer a sample of the same node: another one has its own clock, lag and commit counters.
    const own = this.#recent.filter(earlier => earlier.node === overview.node);
    const before = own.findLast(earlier => now.at - earlier.now.at >= RATE_WINDOW) ?? own[0] ?? this.#recent[0];
    this.#recent = this.#recent.filter(earlier => overview.receivedAt - earlier.receivedAt <= MAX_SAMPLE_AGE);
    for (const queue of overview.queues) {
      const previous = before?.byName.get(queue.name);
      const seconds = before && Math.max(0.5, (now.at - before.now.at) / 1000);
      queue.in = previous ? Math.max(0, accepted(queue) - accepted(previous)) / seconds : 0;
      queue.out = previous ? Math.max(0, queue.done - previous.done) / seconds : 0;
      queue.failing = previous ? Math.max(0, queue.failed - previous.failed) / seconds : 0;
    }
    if (before) {
      const point = ratesBetween(before.now, now);
      const settled = this.points.at(-2);
      if (settled && now.at - settled.at < RATE_WINDOW) {
        this.points.pop();
      }
      this.points.push(point);
    }
    this.points = this.points.filter(point => now.at - point.at <= SPAN);
    this.#recent.push(overview);
    this.loadBalanced ||= this.overview != null && this.overview.node !== overview.node;
    this.overview = overview;
  }
}
