import {h, setText} from './dom.js';
import {toast} from './dialogs.js';
import {queuePath, request} from './server.js';

const HINTS = {
  maxMessages: 'Sends are rejected at this many messages. 0 means no limit.',
  maxBytes: 'Sends are rejected at this many payload bytes. 0 means no limit.',
  maxDeliveries: 'A message is dead-lettered after this many failed deliveries.',
  lease: 'Visibility timeout: how long a worker holds a message before it is redelivered.',
  retryDelay: 'Backoff after the first failure. It doubles with each further failure.',
  maxRetryDelay: 'Upper limit of the backoff.',
  delay: 'Delivery delay of new messages. 0 means none.',
  timeToLive: 'How long a message may wait for a worker. 0 means forever.',
  keepExpired: 'Expired messages are dead-lettered instead of dropped.',
  deduplicationWindow: 'How long idempotency keys are remembered.',
  paused: 'Stops deliveries. Sends still work.',
  rateLimit: 'Deliveries over all workers, such as 10/s or 100/m. Empty means no limit.',
  maxLeased: 'Messages leased at once, over all workers. 0 means no limit.',
  deadLetterQueue: 'An existing queue to which failed and rejected messages move. Empty keeps them here.',
  maxMessageBytes: 'Larger payloads are rejected. 0 means the limit of the node.',
};

/** The node omits these while they are not set. */
const UNSET = {rateLimit: '', maxLeased: 0, deadLetterQueue: '', maxMessageBytes: 0};

/** The settings form of a queue. Only changed settings are submitted. */
export async function settingsForm(queue, admin, onChange) {
  const {fifo, labels = {}, ...stored} = JSON.parse(await request('GET', queuePath(queue))).settings;
  let settings = {...Object.fromEntries(Object.entries(stored).filter(([name]) => !(name in UNSET))), ...UNSET, ...stored};
  const fixed = [...fifo ? [['Kind', 'SQS FIFO queue']] : [], ...Object.entries(labels).map(([name, value]) => [`Label ${name}`, value])];
  const inputs = {};
  const errorText = h('p', {class: 'error-text', role: 'alert'});
  const fields = Object.entries(settings).map(([name, value]) => {
    const input = typeof value === 'boolean'
      ? h('input', {type: 'checkbox', name, checked: value, disabled: !admin})
      : h('input', {name, value, disabled: !admin, inputmode: typeof value === 'number' ? 'numeric' : null, spellcheck: 'false'});
    inputs[name] = input;
    return h('label', {class: 'field'}, h('span', {}, name), input, h('small', {}, HINTS[name] ?? ''));
  });

  const currentValue = name => {
    const input = inputs[name];
    if (input.type === 'checkbox') {
      return input.checked;
    }
    const text = input.value.trim();
    if (text === '' && name in UNSET) {
      return UNSET[name];
    }
    return typeof settings[name] === 'number' && /^\d{1,15}$/.test(text) ? Number(text) : text;
  };

  return h('form', {
    class: 'settings',
    onsubmit: async event => {
      event.preventDefault();
      setText(errorText, '');
      const changes = Object.fromEntries(Object.keys(settings)
        .filter(name => currentValue(name) !== settings[name]).map(name => [name, currentValue(name)]));
      try {
        await request('PUT', queuePath(queue), {body: JSON.stringify(changes)});
        settings = {...settings, ...changes};
        toast(Object.keys(changes).length ? `Changed ${Object.keys(changes).join(', ')}.` : 'Nothing was changed.');
        onChange();
      } catch (error) {
        setText(errorText, error.message);
      }
    },
  },
  h('div', {class: 'fields'}, fields),
  fixed.length > 0 && h('div', {class: 'detail'}, h('dl', {}, fixed.map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))))),
  errorText,
  h('div', {class: 'buttons'}, admin ? h('button', {class: 'primary'}, 'Save')
    : h('p', {class: 'muted'}, 'Changing settings requires the admin role.')));
}
