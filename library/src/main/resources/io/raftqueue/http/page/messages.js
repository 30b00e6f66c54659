import {h} from './dom.js';
import {dialog, toast} from './dialogs.js';
import {bytes, duration, formatTime} from './format.js';
import {prettyPrint} from './json.js';
import {queuePath, request} from './server.js';

const PREVIEW_LENGTH = 240;
const MAX_TEXT_LENGTH = 200_000;
const MAX_HEX_BYTES = 4_096;

/** Returns the payload's kind, its full display text, a one-line preview, and its original bytes. */
function content(message) {
  if (message.payload == null) {
    const sent = Uint8Array.from(atob(message.payloadBase64), c => c.charCodeAt(0));
    return {kind: 'bytes', text: hex(sent), line: [...sent.slice(0, 32)].map(hexByte).join(' '), sent};
  }
  const isText = message.contentType.toLowerCase().startsWith('text/');
  const raw = isText ? JSON.parse(message.payload) : message.payload;
  return {
    kind: isText ? 'text' : 'JSON',
    text: !isText || isJson(raw) ? prettyPrint(raw) : raw,
    line: raw,
    sent: new TextEncoder().encode(raw),
  };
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

/** A list of expandable messages. */
export function messageList(queue, state, roles, onChange) {
  const element = h('div', {class: 'messages'});
  let last = null;

  function row(message) {
    const body = content(message);
    const note = message.error ?? (message.member && state === 'leased' ? `leased via ${message.member}` : null);
    const details = h('details', {ontoggle: () => {
      if (details.open && details.children.length === 1) {
        details.append(detailView(message, body));
      }
    }},
    h('summary', {},
      h('span', {class: 'id'}, message.id),
      h('time', {datetime: message.sentAt, title: new Date(message.sentAt).toLocaleString()},
        duration(Math.max(0, Date.now() - Date.parse(message.sentAt)))),
      h('span', {class: 'line'}, body.line.slice(0, PREVIEW_LENGTH)),
      note && h('span', {class: message.error ? 'error' : 'muted'}, note)));
    return details;
  }

  function detailView(message, body) {
    const properties = [
      ['Sent', new Date(message.sentAt).toLocaleString()],
      ['Type', message.contentType],
      ['Size', bytes(body.sent.length)],
      ['Key', message.key],
      ['Group', message.group],
      ['Deliveries', message.deliveryCount],
      ['Reason', message.reason],
      [state === 'leased' ? 'Worker’s node' : 'Last worker’s node', message.member],
      ['Leased until', message.leasedUntil && formatTime(message.leasedUntil)],
      ['Delayed until', message.delayedUntil && new Date(message.delayedUntil).toLocaleString()],
      ...Object.entries(message.headers ?? {}).map(([name, value]) => [`Header ${name}`, value]),
    ];
    const truncated = body.text.length > MAX_TEXT_LENGTH || (body.kind === 'bytes' && body.sent.length > MAX_HEX_BYTES);
    return h('div', {class: 'detail'},
      message.error && h('p', {class: 'error-text'}, message.error),
      h('pre', {tabindex: 0, 'aria-label': `Body of message ${message.id}`}, body.text.slice(0, MAX_TEXT_LENGTH)),
      truncated && h('p', {class: 'muted'}, 'Truncated. Save the message to see all of it.'),
      h('dl', {}, properties.filter(([, value]) => value != null && value !== '')
        .map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, String(value))))),
      h('div', {class: 'buttons'},
        h('button', {type: 'button', onclick: () => save(message, body)}, 'Save'),
        state === 'dead' && roles.includes('admin') && h('button', {type: 'button', onclick: () => requeue(message)}, 'Requeue'),
        state !== 'leased' && roles.includes('admin') && h('button', {type: 'button', onclick: () => remove(message)}, 'Delete…')));
  }

  function save(message, body) {
    const link = h('a', {
      href: URL.createObjectURL(new Blob([body.sent])),
      download: `${queue}-${message.id}.${{JSON: 'json', text: 'txt', bytes: 'bin'}[body.kind]}`,
    });
    link.click();
    URL.revokeObjectURL(link.href);
  }

  async function requeue(message) {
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
      title: `Delete message ${message.id} of ${queue}?`,
      content: [h('p', {}, 'This cannot be undone.')],
      action: 'Delete 1 message',
      danger: true,
      onSubmit: async () => {
        await request('DELETE', `${queuePath(queue)}/messages/${message.id}`);
        toast(`Message ${message.id} was deleted.`);
        onChange();
      },
    });
  }

  return {
    element,
    add(messages) {
      element.append(...messages.map(row));
      last = messages.at(-1)?.id ?? last;
    },
    last: () => last,
  };
}
