// DOM helpers. Strings always become text nodes: nothing here parses HTML, and the Trusted Types policy forbids it.

/** Creates an element: h('a', {href: '#/', onclick: go}, 'Queues'). Null and false values are skipped. */
export function h(name, attributes, ...children) {
  return populate(document.createElement(name), attributes, children);
}

/** Creates an SVG element. */
export function s(name, attributes, ...children) {
  return populate(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);
}

/** Spells out the controls with which a message could reverse the page's own text that follows it. */
const visible = text => String(text).replace(/[\u202a-\u202e\u2066-\u2069]/g, c => `\\u${c.charCodeAt(0).toString(16)}`);

function populate(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    } else if (value != null && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  const shown = children.flat().filter(child => child != null && child !== false);
  // The content of a textarea is saved again, so it must stay as it is.
  element.append(...shown.map(child => typeof child === 'string' && element.localName !== 'textarea' ? visible(child) : child));
  return element;
}

/** Sets the text of an element only if it differs, to preserve the user's selection. */
export function setText(element, text) {
  const shown = visible(text ?? '');
  if (element.textContent !== shown) {
    element.textContent = shown;
  }
}

export function setAttr(element, name, value) {
  if (value == null || value === false) {
    element.removeAttribute(name);
  } else if (element.getAttribute(name) !== String(value === true ? '' : value)) {
    element.setAttribute(name, value === true ? '' : value);
  }
}

const childrenByKey = new WeakMap();

/** Renders one child per item, reusing existing children by key so that they keep focus. `end` stays last. */
export function reconcile(parent, items, key, create, update, end = null) {
  const before = childrenByKey.get(parent) ?? new Map();
  const now = new Map(items.map(item => [key(item), before.get(key(item)) ?? create(item)]));
  childrenByKey.set(parent, now);
  for (const [name, child] of before) {
    if (now.get(name) !== child) {
      child.remove();
    }
  }
  let cursor = now.size ? [...now.values()].find(child => child.parentNode === parent) ?? end : end;
  for (const item of items) {
    const child = now.get(key(item));
    update(child, item);
    if (child === cursor) {
      cursor = cursor.nextSibling;
    } else {
      parent.insertBefore(child, cursor);
    }
  }
}
