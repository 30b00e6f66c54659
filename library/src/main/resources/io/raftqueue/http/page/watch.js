// What the node counts, asked for every second or two while somebody looks.

import {ask, Refused} from './server.js';

const PAUSE = 1_500;
/** After the first answer: rates need two. */
const SOON = 700;
const PATIENCE = 2_500;
const LONGEST_PATIENCE = 20_000;
const RATES_OVER = 5_000;
const SPAN = 15 * 60_000;

/** The rates between two samples, as a point of the curves. */
export function between(a, b) {
  const seconds = Math.max(0.5, (b.at - a.at) / 1000);
  const commits = b.commits - a.commits;
  return {
    at: b.at,
    sent: Math.max(0, b.sent - a.sent) / seconds,
    done: Math.max(0, b.done - a.done) / seconds,
    ready: b.ready,
    latency: commits > 0 ? 1000 * (b.commitSeconds - a.commitSeconds) / commits : null,
  };
}

export class Watch {
  /** The last answer, or null. */
  overview = null;
  points = [];
  /** Since when the node does not answer; null while it does. */
  silentSince = null;
  #recent = [];
  #timer = null;
  #asking = false;
  #failures = 0;
  /** Grows with the time that answers take: else a slow line, or a busy node, would never be heard. */
  #patience = PATIENCE;

  /** `changed` runs after each answer, or when none came; `refused` when the node wants a token. */
  constructor(changed, refused) {
    this.changed = changed;
    this.refused = refused;
    document.addEventListener('visibilitychange', () => this.now());
  }

  /** Asks at once, for example because something was changed. */
  now() {
    clearTimeout(this.#timer);
    if (!document.hidden && !this.#asking) {
      this.#look();
    }
  }

  async #look() {
    this.#asking = true;
    let pause = PAUSE;
    const began = performance.now();
    try {
      const last = this.#recent.at(-1);
      const whole = !last || Date.now() - last.heard > 3 * RATES_OVER;
      const overview = JSON.parse(await ask('GET', `/overview${whole ? '?recent=true' : ''}`, {within: this.#patience}));
      this.#add(overview, whole);
      this.silentSince = null;
      this.#failures = 0;
      pause = whole ? SOON : PAUSE;
      this.changed();
    } catch (problem) {
      if (problem instanceof Refused && problem.status === 401) {
        this.#asking = false;
        this.refused();
        return;
      }
      this.problem = problem instanceof Refused ? problem.message : null;
      this.#failures++;
      pause = this.#failures === 1 ? 200 : PAUSE;
      if (this.#failures > 1 || problem.name === 'TimeoutError') {
        this.silentSince ??= Date.now();
        this.changed();
      }
    }
    this.#patience = Math.min(Math.max(Math.round(2 * (performance.now() - began)), PATIENCE), LONGEST_PATIENCE);
    this.#asking = false;
    if (!document.hidden) {
      this.#timer = setTimeout(() => this.#look(), pause);
    }
  }

  #add(overview, whole) {
    if (whole) {
      const samples = overview.recent ?? [];
      this.points = samples.slice(1).map((sample, i) => between(samples[i], sample));
      this.#recent = [];
    }
    const {now} = overview;
    overview.heard = Date.now();
    overview.byName = new Map(overview.queues.map(queue => [queue.name, queue]));
    while (this.#recent.length > 1 && now.at - this.#recent[1].now.at >= RATES_OVER) {
      this.#recent.shift();
    }
    const before = this.#recent[0];
    for (const queue of overview.queues) {
      const was = before?.byName.get(queue.name);
      const seconds = before && Math.max(0.5, (now.at - before.now.at) / 1000);
      queue.in = was ? Math.max(0, queue.sent - was.sent) / seconds : 0;
      queue.out = was ? Math.max(0, queue.done - was.done) / seconds : 0;
    }
    if (before) {
      const point = between(before.now, now);
      const settled = this.points.at(-2);
      if (settled && now.at - settled.at < RATES_OVER) {
        this.points.pop();
      }
      this.points.push(point);
    }
    this.points = this.points.filter(point => now.at - point.at <= SPAN);
    this.#recent.push(overview);
    this.overview = overview;
  }
}
