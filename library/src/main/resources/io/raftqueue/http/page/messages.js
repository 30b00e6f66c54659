import {h, setText} from './dom.js';
import {dialog, toast} from './dialogs.js';
import {bytes, duration, formatTime, pluralize} from './format.js';
import {prettyPrint} from './json.js';
import {progressText, progressView} from './progress.js';
import {startRedrive} from './redrives.js';
import {queuePath, request} from './server.js';

const PREVIEW_LENGTH = 240;
const NAME_LENGTH = 24;
const MAX_TEXT_LENGTH = 200_000;
const MAX_HEX_BYTES = 4_096;
const IDS_PER_REQUEST = 200;
const CHARSET = /charset="?([\w-]+)"?/i;

/** Returns the payload's kind, its full display text, a one-line preview, and its original bytes. */
function content(message) {
  if (message.payload == null) {
    const sent = Uint8Array.from(atob(message.payloadBase64), c => c.charCodeAt(0));
    const text = decodeText(message.contentType, sent);
    return text != null ? {kind: 'text', text, line: text, sent} : {kind: 'bytes', text: hex(sent), line: [...sent.slice(0, 32)].map(hexByte).join(' '), sent};
  }
  // The node embeds every +json type as JSON, also text/…+json.
  const isText = /^text\/(?![^;]*\+json\s*(;|$))/i.test(message.contentType);
  const raw = isText ? JSON.parse(message.payload) : message.payload;
  return {
    kind: isText ? 'text' : 'JSON',
    text: !isText || isJson(raw) ? prettyPrint(raw) : raw,
    line: raw,
    sent: new TextEncoder().encode(raw),
  };
}

/** Returns the text of a payload that the node does not embed, such as XML, or null if it is binary. */
function decodeText(contentType, data) {
  try {
    const charset = CHARSET.exec(contentType)?.[1] ?? 'utf-8';
    const text = new TextDecoder(charset, {fatal: true}).decode(data);
    // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters mark a payload as binary
    return /^text\/|xml|yaml|json|urlencoded/i.test(contentType) && !/[\0-\x08\x0e-\x1f]/.test(text) ? text : null;
  } catch {
    return null;
  }
}

/** Many clients send JSON with a text content type. */
function isJson(text) {
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) != null;
  } catch {
    return false;
  }
}

const hexByte = byte => byte.toString(16).padStart(2, '0');

/** Formats bytes like hexdump -C. */
function hex(data) {
  const lines = [];
  for (let at = 0; at < Math.min(data.length, MAX_HEX_BYTES); at += 16) {
    const row = [...data.slice(at, at + 16)];
    const text = row.map(byte => byte > 31 && byte < 127 ? String.fromCharCode(byte) : '.').join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${row.map(hexByte).join(' ').padEnd(47)}  ${text}`);
  }
  return lines.join('\n');
}

/** Returns the last error of a message, which a moved dead letter carries in a header. */
const lastError = message => message.error ?? message.headers?.[':error'];

/** Describes where a moved dead letter came from, or returns null. */
function origin(message) {
  const [queue, id, deliveries, source] = message.headers?.[':origin']?.split(' ') ?? [];
  return source ? `message ${id} of ${queue}${source === queue ? '' : `, through ${source}`}, after ${deliveries} ${deliveries === '1' ? 'delivery' : 'deliveries'}` : null;
}

/** Python names its exception last, and other languages first. */
function headline(error) {
  const lines = error?.trim().split('\n');
  return lines?.[0].endsWith('(most recent call last):') ? lines.at(-1) : lines?.[0];
}

/** Returns the short remark in a message's row, or a falsy value. */
function remark(message) {
  const holder = message.state === 'leased' && (message.holder ? `held by ${message.holder}` : message.member && `leased via ${message.member}`);
  return holder || headline(lastError(message)) || (message.blockedBy && `waits for message ${message.blockedBy}`);
}

/** Shows the result of an outcome as the body of a message is shown. */
export function resultView({id, contentType, result, resultBase64}) {
  const body = content({contentType, payload: result, payloadBase64: resultBase64});
  return [
    h('pre', {tabindex: 0, 'aria-label': `Result of message ${id}`}, body.text.slice(0, MAX_TEXT_LENGTH)),
    h('p', {class: 'muted'}, `${contentType} · ${bytes(body.sent.length)}`, isTruncated(body) && ' · truncated; the command queue outcome prints all of it'),
  ];
}

const isTruncated = body => body.text.length > MAX_TEXT_LENGTH || (body.kind === 'bytes' && body.sent.length > MAX_HEX_BYTES);

/** A list of expandable messages. `selectable` is for dead letters of one place, and `holder` is the dead-letter queue. */
export function messageList(queue, roles, onChange, {holder = null, selectable = false, showState = false, expanded = false}) {
  const mayChange = message => roles.includes('admin') && (!message.movedTo || holder.admin);
  const mayCancel = roles.includes('send') && roles.includes('receive');
  const movedQuery = message => message.movedTo ? '&moved=true' : '';
  const rows = h('div', {class: 'messages'});
  const selected = new Set();
  const selectedCount = h('span', {});
  const selection = h('div', {class: 'above selection', hidden: true}, selectedCount, h('span', {class: 'gap'}),
    h('button', {type: 'button', onclick: () => changeSelected('requeue').catch(error => toast(error.message, true))}, 'Requeue selected'),
    h('button', {type: 'button', onclick: () => dialog({
      title: `Delete ${pluralize(selected.size, 'dead letter')} of ${queue}?`,
      content: [h('p', {}, 'This cannot be undone.')],
      action: `Delete ${pluralize(selected.size, 'dead letter')}`,
      danger: true,
      onSubmit: () => changeSelected('delete'),
    })}, 'Delete selected…'));
  const element = h('div', {}, rows, selection);
  let last = null;

  function checkbox(message) {
    return h('input', {type: 'checkbox', 'aria-label': `Select message ${message.id}`, onchange: event => {
      selected[event.target.checked ? 'add' : 'delete'](message);
      selection.hidden = selected.size === 0;
      setText(selectedCount, `${pluralize(selected.size, 'dead letter')} selected`);
    }});
  }

  const changeSelected = action => change(action, [...selected]);

  async function change(action, deadLetters) {
    const ids = deadLetters.map(message => message.id);
    if (action === 'requeue' && deadLetters[0].movedTo) {
      await startRedrive(queue, `ids=${ids}&moved=true`);
      return onChange();
    }
    let changed = 0;
    while (ids.length) {
      const result = JSON.parse(await request('POST', `${queuePath(queue)}/dead-letters:${action}?ids=${ids.splice(0, IDS_PER_REQUEST)}${movedQuery(deadLetters[0])}`));
      changed += result.requeued ?? result.deleted;
    }
    toast(`${action === 'delete' ? 'Deleted' : 'Requeued'} ${pluralize(changed, 'dead letter')}.`);
    onChange();
  }

  function row(message) {
    const body = content(message);
    const note = remark(message);
    const details = h('details', {open: expanded, ontoggle: () => {
      if (details.open && details.children.length === 1) {
        details.append(detailView(message, body));
      }
    }},
    h('summary', {},
      h('span', {class: 'id'}, message.id),
      showState && h('span', {class: 'tag'}, message.movedTo ? `dead, in ${message.movedTo}` : message.state),
      h('time', {datetime: message.sentAt, title: new Date(message.sentAt).toLocaleString()},
        duration(Math.max(0, Date.now() - Date.parse(message.sentAt)))),
      h('span', {class: 'line'}, body.line.slice(0, PREVIEW_LENGTH)),
      message.cancelled && h('span', {class: 'tag', title: 'It stays leased until its handler stops'}, 'cancelled'),
      progressText(message) != null && progressView(message.movedTo ?? queue, message),
      message.priority && h('span', {class: 'tag'}, `priority ${message.priority}`),
      message.name && h('span', {class: 'tag', title: message.name}, message.name.length > NAME_LENGTH ? `${message.name.slice(0, NAME_LENGTH)}…` : message.name),
      note && h('span', {class: lastError(message) && message.state !== 'leased' ? 'error' : 'remark'}, note)));
    return h('div', {class: 'row'}, selectable && mayChange(message) && checkbox(message), details);
  }

  function detailView(message, body) {
    const {state} = message;
    const admin = mayChange(message);
    const properties = [
      ['Sent', new Date(message.sentAt).toLocaleString()],
      ['Type', message.contentType],
      ['Size', bytes(body.sent.length)],
      ['Key', message.key],
      ['Group', message.group],
      ['Tenant', message.tenant],
      ['Priority', message.priority],
      ['Name', message.name],
      ['Origin', origin(message)],
      ['Progress', progressText(message) && h('span', {class: 'progress-text'}, progressText(message))],
      ['Deliveries', message.deliveryCount],
      ['Waits for message', message.blockedBy],
      ['Reason', message.reason],
      ['Died', message.diedAt && new Date(message.diedAt).toLocaleString()],
      ['Held by', message.holder],
      [state === 'leased' ? 'Worker’s node' : 'Last worker’s node', message.member],
      ['Leased until', message.leasedUntil && formatTime(message.leasedUntil)],
      ['Delayed until', message.delayedUntil && new Date(message.delayedUntil).toLocaleString()],
      ...Object.entries(message.headers ?? {})
        .filter(([name]) => !(name === ':origin' && origin(message)) && !(name === ':error' && (message.error == null || message.movedTo)))
        .map(([name, value]) => [`Header ${name}`, value]),
    ];
    return h('div', {class: 'detail'},
      lastError(message) && h('p', {class: 'error-text'}, lastError(message)),
      h('pre', {tabindex: 0, 'aria-label': `Body of message ${message.id}`}, body.text.slice(0, MAX_TEXT_LENGTH)),
      isTruncated(body) && h('p', {class: 'muted'}, 'Truncated. Save the message to see all of it.'),
      h('dl', {}, properties.filter(([, value]) => value != null && value !== '')
        .map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value instanceof Node ? value : String(value))))),
      h('div', {class: 'buttons'},
        h('button', {type: 'button', onclick: () => save(message, body).catch(error => toast(error.message, true))}, 'Save'),
        admin && state === 'dead' && h('button', {type: 'button', onclick: () => requeue(message)}, 'Requeue'),
        admin && state === 'dead' && body.kind !== 'bytes' && h('button', {type: 'button', onclick: () => edit(message)}, 'Edit and requeue…'),
        admin && state === 'delayed' && h('button', {type: 'button', onclick: () => release(message).catch(error => toast(error.message, true))}, 'Make ready'),
        admin && state === 'leased' && h('button', {type: 'button', onclick: () => endLease(message)}, 'End lease…'),
        mayCancel && !message.cancelled && state !== 'dead' && (state === 'leased' || !admin) && h('button', {type: 'button', onclick: () => cancel(message)}, 'Cancel job…'),
        admin && state !== 'leased' && h('button', {type: 'button', onclick: () => remove(message)}, 'Delete…')));
  }

  async function release(message) {
    await request('POST', `${queuePath(queue)}/messages/${message.id}/release`);
    toast(`Message ${message.id} is ready.`);
    onChange();
  }

  function cancel(message) {
    dialog({
      title: `Cancel message ${message.id} of ${queue}?`,
      content: [h('p', {}, 'It is never delivered again. A running handler is told with its next progress report or lease extension, and may still finish.')],
      action: 'Cancel job',
      dismiss: 'Keep job',
      danger: true,
      onSubmit: async () => {
        const {result} = JSON.parse(await request('POST', `${queuePath(queue)}/messages/${message.id}/cancel`));
        toast(`Message ${message.id} ${{removed: 'was cancelled', marked: 'was cancelled, and stays leased until its handler stops'}[result] ?? 'had already ended'}.`);
        onChange();
      },
    });
  }

  function endLease(message) {
    dialog({
      title: `End the lease of message ${message.id}?`,
      content: [h('p', {}, `It becomes ready at once. This does not stop ${message.holder ?? 'its worker'}, so it may be processed twice.`)],
      action: 'End lease',
      danger: true,
      onSubmit: () => release(message),
    });
  }

  /** The listing shows JSON compacted. */
  async function storedBytes(message) {
    const {payloadBase64} = JSON.parse(await request('GET', `${queuePath(message.movedTo ?? queue)}/messages/${message.id}?payload=exact`));
    return Uint8Array.from(atob(payloadBase64), c => c.charCodeAt(0));
  }

  async function edit(message) {
    let original;
    try {
      const charset = CHARSET.exec(message.contentType)?.[1] ?? 'utf-8';
      original = new TextDecoder(charset).decode(await storedBytes(message));
    } catch (error) {
      toast(error.message, true);
      return;
    }
    const text = h('textarea', {rows: 14, spellcheck: 'false', autofocus: true, required: true}, original);
    dialog({
      title: `Edit and requeue message ${message.id}`,
      content: [h('label', {class: 'field'}, h('span', {}, 'Message'), text,
        h('small', {}, `Replaces the body, in UTF-8. The ${message.movedTo ? '' : 'id, '}key, group and headers stay.`))],
      action: 'Save and requeue',
      onSubmit: async () => {
        if (/^[^;]*[/+]json\s*(;|$)/i.test(message.contentType)) {
          JSON.parse(text.value); // shows a syntax error now, rather than as the next failure
        }
        // A textarea turns CRLF into LF.
        const edited = original.includes('\r\n') ? text.value.replaceAll('\n', '\r\n') : text.value;
        await request('POST', `${queuePath(queue)}/dead/${message.id}/requeue${message.movedTo ? '?moved=true' : ''}`,
          {body: new Blob([edited]), headers: {'Content-Type': message.contentType.replace(CHARSET, 'charset=utf-8')}});
        toast(`Message ${message.id} was changed, and is ready again.`);
        onChange();
      },
    });
  }

  async function save(message, body) {
    const stored = body.kind === 'JSON' ? await storedBytes(message) : body.sent;
    const link = h('a', {
      href: URL.createObjectURL(new Blob([stored])),
      download: `${message.movedTo ?? queue}-${message.id}.${{JSON: 'json', text: 'txt', bytes: 'bin'}[body.kind]}`,
    });
    link.click();
    URL.revokeObjectURL(link.href);
  }

  async function requeue(message) {
    if (message.movedTo) {
      return change('requeue', [message]).catch(error => toast(error.message, true));
    }
    try {
      const response = await request('POST', `${queuePath(queue)}/messages:requeue?id=${message.id}`);
      toast(JSON.parse(response).requeued ? `Message ${message.id} is ready again.` : `Message ${message.id} is no longer a dead letter.`);
    } catch (error) {
      toast(error.message, true);
    }
    onChange();
  }

  function remove(message) {
    dialog({
      title: `Delete message ${message.id} of ${message.movedTo ?? queue}?`,
      content: [h('p', {}, 'This cannot be undone.')],
      action: 'Delete 1 message',
      danger: true,
      onSubmit: async () => {
        await request('DELETE', `${queuePath(message.movedTo ?? queue)}/messages/${message.id}`);
        toast(`Message ${message.id} was deleted.`);
        onChange();
      },
    });
  }

  return {
    element,
    /** `movedTo` is the dead-letter queue, if the messages are there. */
    add(messages, movedTo) {
      rows.append(...messages.map(message => row({...message, movedTo})));
      last = messages.at(-1)?.id ?? last;
    },
    last: () => last,
    size: () => rows.children.length,
  };
}
