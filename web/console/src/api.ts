/** Calls of the API with the user's token: the v3 API as JSON, and the v2 API. */
import { fetchFromMember } from './relay';
import { notifier } from './shared';

export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    /** Seconds until a rate limit allows the request; 0 if none has rejected it. */
    readonly retryAfter = 0,
  ) {
    super(message);
  }

  /** The request had no effect. After other errors, a timeout for one, a change may still have been made. */
  get isRejection(): boolean {
    return this.status < 500 && this.status !== 408 && this.status !== 499;
  }

  get isDenied(): boolean {
    return this.status === 403 || /permission denied/.test(this.message);
  }

  /** The token is missing, wrong or has ended. */
  get needsLogin(): boolean {
    return this.status === 401 || /user name is empty|invalid auth token|revision of auth store is old/.test(this.message);
  }
}

/** A response has more bytes than its caller wants to hold. */
export class TooLarge extends Error {}

/** Compat: a member raises its space alarm when it applies a write, and reports that write as failed although it is stored. */
export const hadNoEffect = (error: unknown): boolean =>
  error instanceof ApiError && error.isRejection && !/database space exceeded/.test(error.message);

export const isDenial = (error: unknown): boolean => error instanceof ApiError && error.isDenied;

/** Why a change failed, and whether it may have been made all the same. */
export function failureOf(error: unknown): string {
  const { message } = error as Error;
  return hadNoEffect(error) ? message : `${message}. The change may or may not have been made.`;
}

const tokenKey = 'etcd-token';
const userKey = 'etcd-user';
const changed = notifier();

/** The user of a certificate or of etcdctl, who needs no login. Undefined until the member has said so. */
let givenUser: string | undefined;
let logOutProblem = '';

/** Who is logged in, in this tab and until it is closed. */
export const session = {
  get user(): string {
    return sessionStorage.getItem(userKey) ?? givenUser ?? '';
  },
  get canLogOut(): boolean {
    return sessionStorage.getItem(userKey) !== null;
  },
  async identify(): Promise<void> {
    if (givenUser !== undefined || session.canLogOut) return;
    try {
      const response = await fetchFromMember('/console/data/user', { signal: AbortSignal.timeout(5000) });
      if (response.ok) givenUser = (await response.json()).name;
      if (givenUser) changed.notify();
    } catch {
      // The events fail too, and the page reports that.
    }
  },
  get headers(): Record<string, string> {
    const token = sessionStorage.getItem(tokenKey);
    return token ? { Authorization: token } : {};
  },
  onChange: changed.subscribe,
  async logIn(name: string, password: string): Promise<void> {
    sessionStorage.removeItem(tokenKey);
    const body = JSON.stringify({ name, password });
    const response = await send('/v3/auth/authenticate', { method: 'POST', body }, { 'Grpc-Metadata-Etcd-Session': 'true' });
    const { token }: { token: string } = await response.json();
    logOutProblem = '';
    sessionStorage.setItem(tokenKey, token);
    sessionStorage.setItem(userKey, name);
    changed.notify();
  },
  /** Why the last log-out has left its token valid; empty if it has not. */
  get logOutProblem(): string {
    return logOutProblem;
  },
  /** Ends the token at the members. The tab forgets it first, because it may be closed before they respond. */
  async logOut(): Promise<void> {
    const headers = session.headers;
    sessionStorage.removeItem(tokenKey);
    sessionStorage.removeItem(userKey);
    const ending = headers.Authorization && endToken(headers);
    changed.notify();
    try {
      await ending;
    } catch (error) {
      // With 400, no member accepts the token.
      if ((error as ApiError).status === 400) return;
      logOutProblem = `This tab has forgotten your token, but the cluster may accept it until it expires: ${(error as Error).message}.`;
      changed.notify();
    }
  },
};

async function refusal(response: Response): Promise<ApiError> {
  const text = await response.text();
  if (text.startsWith('CommonName of client')) {
    const rule = 'With authentication on and without --ca-dir, the JSON API refuses certificates that have a common name.';
    return new ApiError(response.status, `${rule} Use one without; docs/operate/console.md has the commands.`);
  }
  if (text.startsWith('404 page not found') && new URL(response.url).pathname.startsWith('/v3/')) {
    return new ApiError(response.status, 'This needs the JSON API, which is off on this member. Start it with --enable-grpc-gateway=true.');
  }
  try {
    const json = JSON.parse(text);
    const retryAfter = response.status === 429 ? Number(response.headers.get('Retry-After')) || 0 : 0;
    return new ApiError(response.status, json.message ?? json.error?.message ?? json.error ?? text, retryAfter);
  } catch {
    return new ApiError(response.status, text.trim() || `${response.status} ${response.statusText}`);
  }
}

const endToken = (headers: Record<string, string>) => send('/console/logout', { method: 'POST', keepalive: true }, headers);

/** A request with the token. If that has ended, it is dropped, and the page asks for the password. */
async function send(url: string, init: RequestInit, headers = session.headers): Promise<Response> {
  const response = await fetchFromMember(url, { ...init, headers }).catch((error) => {
    throw init.signal?.aborted ? error : new Error('the member does not answer');
  });
  if (response.ok) return response;
  const error = await refusal(response);
  if (error.needsLogin && headers.Authorization === session.headers.Authorization) {
    sessionStorage.removeItem(tokenKey);
    // Other members may still accept it.
    if (headers.Authorization) endToken(headers).catch(() => {});
    changed.notify();
  }
  throw error;
}

/** One call of the v3 API; `path` is what follows /v3/. */
export async function call<T>(path: string, request: object, signal?: AbortSignal): Promise<T> {
  return (await send('/v3/' + path, { method: 'POST', body: JSON.stringify(request), signal })).json();
}

/** One of many calls in a row: it waits when a rate limit says so, and gives up a response of more than `mostBytes`. */
export async function callPatiently<T>(path: string, request: object, signal: AbortSignal, mostBytes = Infinity): Promise<T> {
  for (;;) {
    try {
      return await readJson(await send('/v3/' + path, { method: 'POST', body: JSON.stringify(request), signal }), mostBytes);
    } catch (error) {
      if (!(error instanceof ApiError && error.retryAfter > 0)) throw error;
      await new Promise((resume) => setTimeout(resume, error.retryAfter * 1000));
      if (signal.aborted) throw error;
    }
  }
}

async function readJson<T>(response: Response, mostBytes: number): Promise<T> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    text += part.value;
    if (text.length > mostBytes) {
      await reader.cancel();
      throw new TooLarge();
    }
  }
  return JSON.parse(text);
}

/** What the console serves because the API does not have it. */
export async function data<T>(path: string, signal: AbortSignal): Promise<T> {
  return (await send('/console/data/' + path, { signal })).json();
}

/** The answers of a call that streams, until it ends or is aborted. */
export async function* stream<T>(path: string, request: object, signal: AbortSignal): AsyncGenerator<T> {
  const response = await send('/v3/' + path, { method: 'POST', body: JSON.stringify(request), signal });
  for await (const line of chunks(response, '\n')) {
    const { result, error } = JSON.parse(line);
    if (error) throw new ApiError(error.http_code ?? 500, error.message);
    yield result;
  }
}

/** The parts of a body between separators, as they arrive. */
export async function* chunks(response: Response, separator: string): AsyncGenerator<string> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) {
      if (rest.trim()) yield rest;
      return;
    }
    const parts = (rest + value).split(separator);
    rest = parts.pop()!;
    for (const part of parts) if (part.trim()) yield part;
  }
}

/** One request of the v2 API, which has users and passwords of its own. */
export async function callV2<T>(path: string, init?: RequestInit): Promise<T> {
  const url = '/v2/keys' + path.split('/').map(encodeURIComponent).join('/');
  let response = await fetchFromMember(url, init);
  // Root's token opens v2 under authentication. It is not sent at first, because a caller with credentials is not v2's guest.
  if (response.status === 401) response = await fetchFromMember(url, { ...init, headers: session.headers });
  if (!response.ok) throw await refusal(response);
  return response.json();
}
