// Redrives run on the server, so the page only starts, shows and cancels them.

import {dialog, field, toast} from './dialogs.js';
import {h, reconcile, setText} from './dom.js';
import {count, formatTime, pluralize} from './format.js';
import {changeDeadLetters} from './scan.js';
import {queuePath, request} from './server.js';

const MAX_ENDED = 3;

/** The texts of the errors that this page has listed, by id. */
export const errorTexts = new Map();

const isActive = redrive => redrive.state === 'running' || redrive.state === 'waiting';
// Polls do not overlap, so one that a hung node never answers would freeze the progress until it times out.
const load = async queue => JSON.parse(await request('GET', `${queuePath(queue)}/redrives?timeout=2s`, {timeout: 7_000}));

export const startRedrive = (queue, query) => request('POST', `${queuePath(queue)}/redrives?${query}`);

/** Asks for the target and the rate. `selection` is a query, and `holder` is the dead-letter queue, or null. */
export function openRedriveDialog(queue, selection, holder, {title, action, content = []}, onChange) {
  const status = h('div', {});
  dialog({
    title,
    action,
    content: [...content,
      h('p', {}, holder?.admin ? `Those that wait in ${holder.name} move in order, and get new ids.` : 'In their own queue, they return to their original positions.',
        ' The cluster continues if you close this page.'),
      field('To queue', h('input', {name: 'to', placeholder: queue, spellcheck: 'false'}), 'Their own queue, or another that exists.'),
      field('Messages per second', h('input', {name: 'rate', type: 'number', min: 1, max: 1_000_000, placeholder: 'No limit'})),
      status],
    onSubmit: async form => {
      const options = [...form].filter(([, value]) => value.trim()).map(([name, value]) => `&${name}=${encodeURIComponent(value.trim())}`).join('');
      if (!options && !holder?.admin && !(await load(queue)).supported) { // during an upgrade
        return changeDeadLetters('requeue', [`${queuePath(queue)}/dead-letters:requeue?${selection}`], status, onChange);
      }
      await startRedrive(queue, `${selection}${options}${holder?.admin ? '' : '&moved=false'}`);
      toast('The redrive has started.'); // the errors are counted again when it ends
    },
  });
}

/** The running redrives of a queue, and on request the last that have ended. `onEnd` runs when one ends. */
export function redriveList(queue, onEnd) {
  const rows = h('div', {});
  const problem = h('p', {class: 'muted', hidden: true});
  /** The ids of the redrives that had ended at the last response; null before the first. */
  let ended = null;
  let all = [];
  let loading = false;
  let admin = false;
  let withEnded = false;

  async function poll() {
    loading = true;
    try {
      all = (await load(queue)).redrives;
      problem.hidden = true;
      const justEnded = ended && all.find(redrive => !isActive(redrive) && !ended.has(redrive.id));
      ended = new Set(all.filter(redrive => !isActive(redrive)).map(redrive => redrive.id));
      draw();
      if (justEnded) {
        const outcome = justEnded.state === 'completed' ? '' : ` Redrive ${justEnded.id}: ${justEnded.state}.`;
        toast(`Requeued ${pluralize(justEnded.redriven, 'dead letter')}.${outcome}`, justEnded.state === 'failed');
        onEnd();
      }
    } catch (error) {
      setText(problem, `This progress may be outdated: ${error.message}`);
      problem.hidden = !all.some(isActive);
    }
    loading = false;
  }

  function cancel({id}) {
    request('POST', `${queuePath(queue)}/redrives/${id}/cancel`).then(() => loading || poll(), error => toast(error.message, true));
  }

  function draw() {
    const shown = all.filter((redrive, i) => isActive(redrive) || (withEnded && i < MAX_ENDED));
    reconcile(rows, shown, redrive => redrive.id, redrive => h('div', {class: 'redrive'},
      h('b', {}), h('progress', {'aria-label': `Progress of redrive ${redrive.id}`}), h('span', {}),
      h('button', {type: 'button', onclick: () => cancel(redrive)}, 'Cancel redrive'), h('small', {class: 'muted'})), (row, redrive) => {
      const [title, bar, numbers, button, details] = row.children;
      setText(title, `Redrive ${redrive.id}: ${redrive.state}`);
      bar.hidden = !isActive(redrive);
      bar.value = redrive.examined / Math.max(1, redrive.total);
      button.hidden = !admin || !isActive(redrive);
      setText(numbers, [`${count(redrive.redriven)} requeued`, `${count(redrive.examined)} of ${count(redrive.total)} examined`,
        redrive.skipped && `${count(redrive.skipped)} skipped as leased or too large, with their groups`, redrive.reason].filter(Boolean).join(' · '));
      setText(details, [`Started ${new Date(redrive.startedAt).toLocaleDateString()} ${formatTime(redrive.startedAt)}`, redrive.to && `to ${redrive.to}`,
        redrive.rate && `${count(redrive.rate)}/s`, redrive.error && (errorTexts.get(redrive.error) ?? `error ${redrive.error}`)].filter(Boolean).join(' · '));
    });
  }

  return {
    element: h('div', {class: 'redrives'}, rows, problem),
    update(mayCancel, showEnded) {
      admin = mayCancel;
      withEnded = showEnded;
      draw();
      if (!loading) {
        poll();
      }
    },
  };
}
