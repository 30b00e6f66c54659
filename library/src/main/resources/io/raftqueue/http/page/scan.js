// Scans read a queue one bounded request at a time, so they can show progress and be stopped.

import {toast} from './dialogs.js';
import {h, setText} from './dom.js';
import {count, pluralize} from './format.js';
import {HttpError, request} from './server.js';

/** How long a node may take to read one page. */
const READ_TIMEOUT = 4_000;
/** How much longer each attempt waits for the response. It grows, so that a large page still gets through a slow link. */
const MARGINS = [3_000, 6_000, 12_000, 24_000];
const RETRY_DELAY = 500;

/** Reads a page, and retries while `wanted()`: behind a load balancer, the next attempt may reach a healthy node. */
async function readPage(path, wanted) {
  for (let attempt = 0; ; attempt++) {
    try {
      return await request('GET', `${path}&timeout=${READ_TIMEOUT}ms`, {timeout: READ_TIMEOUT + MARGINS[attempt]});
    } catch (error) {
      if ((error instanceof HttpError && error.status < 500) || attempt === MARGINS.length - 1) {
        throw error;
      }
      await new Promise(resolve => setTimeout(resolve, RETRY_DELAY));
      if (!wanted()) {
        throw error;
      }
    }
  }
}

/**
 * A scan of one or more paths, in turn, with its progress line. `onPage` gets each response, parsed and as text, and returns false to pause the scan.
 * `onEnd` runs when it is complete, paused, stopped or has failed.
 */
export function scan(method, paths, onPage, onEnd = () => {}) {
  const remaining = [...paths];
  let scannedBefore = 0;
  let cursor = null;
  let scanned = 0;
  let total = 0;
  let stopped = false;
  const bar = h('progress', {'aria-label': 'Progress'});
  const text = h('span', {class: 'muted', role: 'status'});
  const stop = h('button', {type: 'button', onclick: () => {
    stopped = stop.disabled = true;
  }}, 'Stop');
  const resume = h('button', {type: 'button', onclick: run}, 'Continue');
  const element = h('div', {class: 'scan'}, bar, text, stop, resume);
  const progress = () => `${count(scanned)} of ${count(Math.max(total, scanned))} messages read`;
  // Leaving the page or closing the dialog also stops the scan.
  const wanted = () => !stopped && element.isConnected;

  async function run() {
    stopped = stop.disabled = stop.hidden = bar.hidden = false;
    resume.hidden = true;
    let complete = false;
    try {
      do {
        const path = `${remaining[0]}${cursor ? `&cursor=${cursor}` : ''}`;
        // A change may have been applied although its response was lost, so only the user repeats it.
        const response = await (method === 'GET' ? readPage(path, wanted) : request(method, path));
        const page = JSON.parse(response);
        cursor = page.cursor;
        scanned += page.scanned;
        total = Math.max(total, scannedBefore + page.total);
        if (!cursor) {
          remaining.shift();
          scannedBefore = scanned;
        }
        complete = remaining.length === 0;
        bar.value = scanned / Math.max(1, total);
        setText(text, progress());
        if (onPage(page, response) === false) {
          stopped = true;
        }
      } while (!complete && wanted());
      setText(text, complete ? `Complete: all ${count(scanned)} read.` : `Incomplete: ${progress()}.`);
    } catch (error) {
      setText(text, `Incomplete: ${progress()}. ${error.message}`);
    }
    stop.hidden = bar.hidden = true;
    resume.hidden = complete;
    onEnd(complete);
  }

  run();
  return element;
}

/** Returns the path, and if `holder` is set, also the one for the dead letters that were moved to that queue. */
export const withMoved = (path, holder) => holder ? [path, `${path}&moved=true`] : [path];

/** Requeues or deletes dead letters, with the progress in `status`. Resolves when all are done. */
export function changeDeadLetters(action, paths, status, onChange) {
  return new Promise(resolve => {
    let changed = 0;
    status.replaceChildren(scan('POST', paths, page => {
      changed += page.requeued ?? page.deleted;
    }, complete => {
      toast(`${action === 'delete' ? 'Deleted' : 'Requeued'} ${pluralize(changed, 'dead letter')}${complete ? '' : ' so far'}.`);
      onChange();
      if (complete) { // otherwise the dialog stays open, with the reason and a button to continue
        resolve();
      }
    }));
  });
}
