// The progress of a job, in the row of its message.

import {h} from './dom.js';
import {decimal} from './format.js';
import {messages} from './json.js';
import {queuePath, request} from './server.js';

const REFRESH_MILLIS = 2_000;
const PENDING = ['ready', 'delayed', 'leased'];

/** Returns the progress of a message or an outcome as text, or undefined if it has none. */
export function progressText({progress, progressBase64}) {
  return progress?.startsWith('"') ? JSON.parse(progress) : progress ?? progressBase64;
}

function render(job) {
  const {done, total} = JSON.parse(job.progress ?? 'null') ?? {};
  if (!Number.isFinite(done) || !Number.isFinite(total) || total <= 0) {
    return h('span', {}, progressText(job));
  }
  return h('span', {}, h('progress', {value: done, max: total, 'aria-label': `Progress of message ${job.id}`}), ` ${decimal(done)} of ${decimal(total)}`);
}

function isOnScreen(element) {
  const {top, bottom} = element.getBoundingClientRect();
  return !document.hidden && bottom > 0 && top < innerHeight;
}

/** Shows the progress, and follows it while it is on the screen, until the job has ended. */
export function progressView(queue, message) {
  const element = h('span', {class: 'remark progress'}, render(message));

  /** Returns whether the job may still be pending. */
  async function refresh() {
    try {
      const [outcome] = messages(`[${(await request('GET', `${queuePath(queue)}/messages/${message.id}/outcome`)).trim()}]`);
      const pending = PENDING.includes(outcome.state);
      element.replaceChildren(pending ? render(outcome) : outcome.state);
      // The details of the row may be open already, or be rendered from the message later.
      Object.assign(message, {progress: outcome.progress, progressBase64: outcome.progressBase64});
      element.closest('details')?.querySelector('.progress-text')?.replaceChildren(progressText(message) ?? outcome.state);
      return pending;
    } catch (error) {
      // A queue without outcomes refuses the lookup once the message has ended. The header of the page reports outages.
      const ended = error.status === 400 || error.status === 404;
      if (ended) {
        element.replaceChildren('ended');
      }
      return !ended;
    }
  }

  async function follow() {
    if (element.isConnected && (!isOnScreen(element) || await refresh())) {
      setTimeout(follow, REFRESH_MILLIS);
    }
  }

  setTimeout(follow, REFRESH_MILLIS);
  return element;
}
