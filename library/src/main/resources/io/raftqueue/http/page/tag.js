// The tags beside a queue's name, in the list and on its page.

import {setAttr, setText} from './dom.js';
import {count} from './format.js';

/** Returns why the node refuses requests of this queue for lack of heap or disk space, with the remedy, or null. */
export function capacityRefusal(queue) {
  if (queue.diskRefused) {
    return 'This queue has used up its share of the disk, so sends are refused. The overview names what takes the most, and its remedy.';
  }
  const refused = [queue.leasesRefused && 'new leases', queue.sendsRefused && 'sends with a delay, group, priority, name, tenant or key'].filter(Boolean);
  return refused.length === 0 ? null : `This queue has used up its share of the heap, so ${refused.join(', and ')} are refused. `
    + 'The overview names what takes the most, and its remedy.';
}

const topicTrouble = topic => topic?.blocking.length ? `topic blocked by ${topic.blocking[0]}`
  : topic?.dropping.length ? `topic drops for ${topic.dropping[0]}` : null;

/** Shows the most severe state of the queue. */
export function updateTag(tag, queue) {
  const critical = queue.leasesRefused ? 'leases refused' : queue.sendsRefused || queue.diskRefused ? 'sends refused' : queue.full ? 'full' : topicTrouble(queue.topic);
  setText(tag, critical ?? (queue.topic ? 'topic' : queue.paused ? 'paused' : queue.heldBackBy ? 'held back' : ''));
  setAttr(tag, 'title', capacityRefusal(queue) ?? (queue.heldBackBy ? `Held back by ${queue.heldBackBy}` : null));
  setAttr(tag, 'class', critical ? 'tag critical' : 'tag');
}

/** Shows the progress of the queue's running redrives, if it has any. */
export function updateRedriveTag(tag, redriving) {
  const {examined, total, reason} = redriving ?? {};
  setText(tag, !redriving ? '' : reason ? 'redrive waits' : `redriving ${Math.floor(100 * examined / Math.max(1, total))}%`);
  setAttr(tag, 'title', redriving ? `${count(examined)} of ${count(total)} dead letters examined${reason ? `; ${reason}` : ''}` : null);
}
