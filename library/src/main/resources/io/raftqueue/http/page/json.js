// Handles payloads as raw JSON text: JSON.parse would round large numbers, and turn 1.0 into 1.

/** Returns the index of the closing quote of the string that starts at `from`. */
function endOfString(json, from) {
  let at = from + 1;
  while (json[at] !== '"') {
    at += json[at] === '\\' ? 2 : 1;
  }
  return at;
}

/** Returns the index after the value that starts at `from`, in an object or an array. */
function endOfValue(json, from) {
  let depth = 0;
  for (let at = from; at < json.length; at++) {
    const c = json[at];
    if (c === '"') {
      at = endOfString(json, at);
    } else if (c === '{' || c === '[') {
      depth++;
    } else if ((c === ',' || c === '}' || c === ']') && depth === 0) {
      return at;
    } else if (c === '}' || c === ']') {
      depth--;
    }
  }
  return json.length;
}

/** Parses the messages of a compact response. Each `payload`, `result` or `progress` stays JSON text; the other fields are parsed. */
export function messages(response) {
  const found = [];
  let at = response.indexOf('[') + 1;
  while (response[at] === '{') {
    const message = {};
    while (response[at] !== '}') {
      const colon = response.indexOf('":', at) + 1;
      const field = response.slice(at + 2, colon - 1);
      const end = endOfValue(response, colon + 1);
      const value = response.slice(colon + 1, end);
      message[field] = ['payload', 'result', 'progress'].includes(field) ? value : JSON.parse(value);
      at = end;
    }
    found.push(message);
    at += response[at + 1] === ',' ? 2 : 1;
  }
  return found;
}

/** Pretty-prints JSON text. */
export function prettyPrint(json) {
  const out = [];
  let depth = 0;
  const line = () => `\n${'  '.repeat(depth)}`;
  for (let at = 0; at < json.length; at++) {
    const c = json[at];
    if (c === '"') {
      const end = endOfString(json, at);
      out.push(json.slice(at, end + 1));
      at = end;
    } else if ((c === '{' || c === '[') && /^\s*[\]}]/.test(json.slice(at + 1, at + 100))) {
      at = json.indexOf(c === '{' ? '}' : ']', at);
      out.push(c, json[at]);
    } else if (c === '{' || c === '[') {
      depth++;
      out.push(c, line());
    } else if (c === '}' || c === ']') {
      depth--;
      out.push(line(), c);
    } else if (!' \n\r\t'.includes(c)) {
      out.push(c, c === ',' ? line() : c === ':' ? ' ' : '');
    }
  }
  return out.join('');
}
