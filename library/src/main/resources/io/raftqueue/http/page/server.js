// Sends requests to the node that served this page.

const TOKEN = 'token';

export class HttpError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Kept while the tab is open. Unlike Basic credentials, other sites cannot make the browser send it. */
export const login = {
  get token() {
    return sessionStorage.getItem(TOKEN);
  },
  set token(value) {
    if (value) {
      sessionStorage.setItem(TOKEN, value);
    } else {
      sessionStorage.removeItem(TOKEN);
    }
  },
};

/** Reports each request that lacks its usual effect. */
export const warnings = new EventTarget();

/** Returns the response body. Throws HttpError for an error status, and another error if there is no response. */
export async function request(method, path, {body, headers = {}, timeout = 70_000} = {}) {
  const allHeaders = {'X-Requested-With': 'RaftQueue', ...headers};
  if (login.token) {
    allHeaders.Authorization = `Bearer ${login.token}`;
  }
  const response = await fetch(path, {
    method,
    body,
    headers: allHeaders,
    cache: 'no-store',
    credentials: 'omit',
    signal: AbortSignal.timeout(timeout),
  });
  const text = await response.text();
  if (response.headers.has('Queue-Warning')) {
    warnings.dispatchEvent(new CustomEvent('warning', {detail: response.headers.get('Queue-Warning')}));
  }
  if (!response.ok) {
    throw new HttpError(response.status, reason(text) ?? `HTTP status ${response.status}`);
  }
  return text;
}

function reason(json) {
  try {
    const {title, detail} = JSON.parse(json);
    return detail ?? title;
  } catch {
    return null;
  }
}

export const queuePath = name => `/queues/${encodeURIComponent(name)}`;
