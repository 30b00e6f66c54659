import {h, setText} from './dom.js';
import {login, queuePath, request, warnings} from './server.js';

/** Shows a notification at the bottom of the page for a few seconds. */
export function toast(text, isError = false) {
  const container = document.getElementById('toast');
  const line = h('p', {class: isError ? 'failure' : null}, text);
  container.querySelector(':not(.warning)')?.remove();
  container.prepend(line);
  setTimeout(() => line.remove(), isError ? 12_000 : 5_000);
}

// A warning stays below the notification of its action.
warnings.addEventListener('warning', ({detail}) => {
  const container = document.getElementById('toast');
  const line = h('p', {class: 'warning'}, `Warning: ${detail}.`);
  container.querySelector('.warning')?.remove();
  container.append(line);
  setTimeout(() => line.remove(), 12_000);
});

/** Opens a modal form. `onSubmit` runs when it is submitted; if that fails, the dialog stays open and shows the error. */
export function dialog({title, content = [], action, dismiss = 'Cancel', danger, onSubmit}) {
  const errorText = h('p', {class: 'error-text', role: 'alert'});
  const button = h('button', {type: 'submit', class: danger ? 'danger' : 'primary'}, action);
  const box = h('dialog', {'aria-labelledby': 'dialog-title', onclose: () => box.remove()},
    h('form', {
      onsubmit: async event => {
        event.preventDefault();
        setText(errorText, '');
        button.disabled = true;
        try {
          await onSubmit(new FormData(event.target));
          box.close();
        } catch (error) {
          setText(errorText, error.message);
        }
        button.disabled = false;
      },
    },
    h('h2', {id: 'dialog-title'}, title),
    ...content,
    errorText,
    h('div', {class: 'buttons'},
      h('button', {type: 'button', autofocus: danger, onclick: () => box.close()}, dismiss),
      button)));
  document.body.append(box);
  box.showModal();
}

export const field = (label, input, hint) =>
  h('label', {class: 'field'}, h('span', {}, label), input, hint && h('small', {}, hint));

/** Converts lines of name=value to a JSON object in ASCII, which is all that an HTTP header can carry. */
function headersAsJson(text) {
  const headers = new Map();
  for (const line of text.split('\n').map(each => each.trim()).filter(Boolean)) {
    const [, name, value] = /^([^=]+?)\s*=\s*(.*)$/.exec(line) ?? [];
    if (name == null || headers.has(name)) {
      throw new Error(`Write each header once, as name=value: ${line}`);
    }
    headers.set(name, value);
  }
  return JSON.stringify(Object.fromEntries(headers)).replace(/[^ -~]/g, c => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

export function openSendDialog(queue, onSent) {
  const body = h('textarea', {name: 'body', rows: 9, spellcheck: 'false', autofocus: true, placeholder: '{"id": 1}'});
  dialog({
    title: queue ? `Send a message to ${queue}` : 'Send a message',
    action: 'Send',
    content: [
      !queue && field('Queue', h('input', {name: 'queue', required: true, pattern: '[A-Za-z0-9._\\-]{1,128}', value: 'default'}),
        'The first message creates it.'),
      field('Message', body, 'JSON is delivered as JSON, anything else as text.'),
      h('details', {class: 'more'}, h('summary', {}, 'Headers, key, group, delay, priority, name, tenant'),
        field('Headers', h('textarea', {name: 'headers', rows: 2, spellcheck: 'false', placeholder: 'type=paid'}),
          'One name=value on each line. The filters of a topic select by them.'),
        field('Key', h('input', {name: 'key'}), 'Idempotency key: repeated sends with the same key store the message once.'),
        field('Group', h('input', {name: 'group'}), 'Messages of one group are delivered one at a time, in order.'),
        field('Delay', h('input', {name: 'delay', placeholder: '30s'}), 'Time before the message can be received.'),
        field('Priority', h('input', {name: 'priority', inputmode: 'numeric', placeholder: '0'}), '0 to 9. Higher priorities are delivered first.'),
        field('Name', h('input', {name: 'name'}), 'The message replaces a waiting message of the same name.'),
        field('Tenant', h('input', {name: 'tenant'}), 'The tenants of a queue share its consumers fairly.')),
    ],
    onSubmit: async form => {
      const to = queue ?? form.get('queue');
      const options = new URLSearchParams();
      for (const name of ['group', 'delay', 'priority', 'name', 'tenant']) {
        if (form.get(name)) {
          options.set(name, form.get(name));
        }
      }
      // No content type, so that the node detects JSON. Read the textarea directly: form data has CRLF line endings.
      const response = await request('POST', `${queuePath(to)}/messages?${options}`, {
        body: new Blob([body.value]),
        headers: {'Message-Headers': headersAsJson(form.get('headers')), ...form.get('key') && {'Idempotency-Key': form.get('key')}},
      });
      const {id, replacedId} = JSON.parse(response);
      toast(`Sent: message ${id} in ${to}.${replacedId ? ` It replaced message ${replacedId}.` : ''}`);
      onSent(to);
    },
  });
}

/** The sign-in form, which replaces the page content. */
export function loginForm(errorMessage, onDone) {
  const token = h('input', {name: 'password', type: 'password', autocomplete: 'current-password', required: true, autofocus: true,
    oninput: () => token.setCustomValidity('')});
  return h('form', {
    class: 'login',
    onsubmit: event => {
      event.preventDefault();
      const entered = token.value.trim();
      // Other characters would make fetch fail, which would look like an unreachable node.
      token.setCustomValidity(/^[!-~]+$/.test(entered) ? '' : 'A token is one word, such as rq_5cX…: copy it again.');
      if (token.reportValidity()) {
        login.token = entered;
        onDone();
      }
    },
  },
  h('h1', {}, 'This node requires a token'),
  h('p', {}, 'An operator can create one with ', h('code', {}, 'queue token NAME browse'), '. The ',
    h('code', {}, 'admin'), ' role also allows changes.'),
  h('input', {name: 'username', autocomplete: 'username', value: 'RaftQueue', hidden: true}),
  field('Token', token),
  errorMessage && h('p', {class: 'error-text', role: 'alert'}, errorMessage),
  h('div', {class: 'buttons'}, h('button', {class: 'primary'}, 'Sign in')));
}
