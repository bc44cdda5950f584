/** The page's side of `etcdctl console`, which adds the shell's credentials to each request that has its secret. */
const header = 'Etcdctl-Console';
const secretKey = 'etcdctl-secret';
let relayed = false;

/** Whether etcdctl serves this page. Known after the first response. */
export const isRelayed = (): boolean => relayed;

/** `fetch`, for every request of the page. */
export async function fetchFromMember(url: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  const secret = sessionStorage.getItem(secretKey);
  if (secret) headers.set(header, secret);
  // Without it, a member that is not ready stays silent.
  headers.set('Grpc-Metadata-Etcd-This-Member', 'true');
  const response = await fetch(url, { ...init, headers });
  relayed = response.headers.has(header);
  return response;
}

export const ticket = (): string | undefined => /^#ticket=(\w+)$/.exec(location.hash)?.[1];

/** Exchanges the ticket in the address for the secret. If that fails, the page says how to get a new address. */
export async function redeemTicket(): Promise<void> {
  const given = ticket();
  if (!given) return;
  history.replaceState(null, '', location.pathname + location.search);
  const response = await fetch('/console/ticket', { method: 'POST', headers: { [header]: given } }).catch(() => null);
  if (response?.ok) sessionStorage.setItem(secretKey, await response.text());
}
