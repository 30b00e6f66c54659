import {h, setText} from './dom.js';
import {toast} from './dialogs.js';
import {queuePath, request} from './server.js';

/** Returns the help text of each setting, and the values of those that the node omits while they are not set. */
async function describeSettings() {
  const schemas = Object.entries(JSON.parse(await request('GET', '/openapi.json')).components.schemas.Settings.properties);
  return {
    hints: Object.fromEntries(schemas.map(([name, schema]) => [name, schema.description])),
    unset: Object.fromEntries(schemas.filter(([, schema]) => 'x-unset' in schema).map(([name, schema]) => [name, schema['x-unset']])),
  };
}

/** The settings form of a queue. Only changed settings are submitted. */
export async function settingsForm(queue, admin, onChange) {
  const [{hints, unset}, response] = await Promise.all([describeSettings(), request('GET', queuePath(queue))]);
  const {fifo, labels = {}, ...stored} = JSON.parse(response).settings;
  let settings = {...Object.fromEntries(Object.entries(stored).filter(([name]) => !(name in unset))), ...unset, ...stored};
  const fixed = [...fifo ? [['Kind', 'SQS FIFO queue']] : [], ...Object.entries(labels).map(([name, value]) => [`Label ${name}`, value])];
  const inputs = {};
  const errorText = h('p', {class: 'error-text', role: 'alert'});
  const fields = Object.entries(settings).map(([name, value]) => {
    const input = typeof value === 'boolean'
      ? h('input', {type: 'checkbox', name, checked: value, disabled: !admin})
      : h('input', {name, value, disabled: !admin, inputmode: typeof value === 'number' ? 'numeric' : null, spellcheck: 'false'});
    inputs[name] = input;
    return h('label', {class: 'field'}, h('span', {}, name), input, h('small', {}, hints[name] ?? ''));
  });

  const extend = h('input', {type: 'checkbox'});
  const extendField = h('label', {class: 'field', hidden: true}, h('span', {}, 'Extend waiting messages'), extend,
    h('small', {}, 'Applies the longer time to them too. Otherwise it is for later sends only.'));
  fields.splice(Object.keys(settings).indexOf('timeToLive') + 1, 0, extendField);
  inputs.timeToLive.addEventListener('input', () => {
    extendField.hidden = false;
  });

  const currentValue = name => {
    const input = inputs[name];
    if (input.type === 'checkbox') {
      return input.checked;
    }
    const text = input.value.trim();
    if (text === '' && name in unset) {
      return unset[name];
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
        await request('PUT', `${queuePath(queue)}${extend.checked && 'timeToLive' in changes ? '?extendWaiting=true&timeout=60s' : ''}`, {body: JSON.stringify(changes)});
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
