/** Keys of the v3 store, a page at a time. Reads are answered by this member alone, so that they work without a quorum. */
import { call, isDenial, session } from './api';
import { type Bytes, fromBase64, prefixEnd, toBase64 } from './bytes';
import { keysChanged } from './keyChanges';
import { type RawRange, type Span, rawRangeOf, spanOf, spansFrom, spansWithin } from './spans';

export interface KeyValue {
  key: Bytes;
  value: Bytes;
  version: number;
  created: number;
  modified: number;
  /** Decimal, as the API writes it; empty for none. */
  lease: string;
}

export interface RawKeyValue {
  key: string;
  value?: string;
  version?: string;
  create_revision?: string;
  mod_revision?: string;
  lease?: string;
}

export interface Entry {
  /** The key, or the prefix that all keys of a folder have. */
  key: Bytes;
  isFolder: boolean;
}

export interface Listing {
  prefix: Bytes;
  /** The parts of the prefix that this user may read. */
  spans: Span[];
  /** Set if that is not the whole prefix: all that this user may read. */
  readable?: RawRange[];
  entries: Entry[];
  hasMore: boolean;
}

export const pageSize = 100;

export const parse = (raw: RawKeyValue): KeyValue => ({
  key: fromBase64(raw.key),
  value: fromBase64(raw.value),
  version: Number(raw.version ?? 0),
  created: Number(raw.create_revision ?? 0),
  modified: Number(raw.mod_revision ?? 0),
  lease: raw.lease && raw.lease !== '0' ? raw.lease : '',
});

/** The part of a key up to and with the next slash after the prefix; null if there is none. */
function folderOf(key: Bytes, prefix: Bytes): Bytes | null {
  const slash = key.indexOf('/', prefix.length + 1);
  return slash < 0 ? null : key.slice(0, slash + 1);
}

/** What stands directly below a prefix, as far as this user may read it. */
export async function list(prefix: Bytes, atLeast: number, signal: AbortSignal): Promise<Listing> {
  try {
    return await listSpans(prefix, [spanOf(prefix)], atLeast, signal);
  } catch (error) {
    if (!isDenial(error)) throw error;
    const readable = await readableRanges();
    return { ...(await listSpans(prefix, spansWithin(prefix, readable), atLeast, signal)), readable };
  }
}

/** Folders are jumped over, so a million keys in one cost no more than one key. */
async function listSpans(prefix: Bytes, spans: Span[], atLeast: number, signal: AbortSignal): Promise<Listing> {
  const entries: Entry[] = [];
  let rest = spans;
  while (rest.length > 0 && entries.length < atLeast) {
    const { kvs = [], more } = await call<{ kvs?: RawKeyValue[]; more?: boolean }>(
      'kv/range',
      { ...rawRangeOf(rest[0]), limit: pageSize, keys_only: true, serializable: true },
      signal,
    );
    for (const raw of kvs) {
      const key = fromBase64(raw.key);
      const folder = folderOf(key, prefix);
      if (folder === null) entries.push({ key, isFolder: false });
      else if (entries.at(-1)?.key !== folder) entries.push({ key: folder, isFolder: true });
    }
    const last = entries.at(-1);
    rest = more && last ? spansFrom(rest, last.isFolder ? prefixEnd(last.key) : last.key + '\0') : rest.slice(1);
  }
  return { prefix, spans, entries, hasMore: rest.length > 0 };
}

/** A key as the member had it at one of the store's revisions; null if it did not exist. */
export interface Stored {
  kv: KeyValue | null;
  revision: number;
}

interface RawRangeResponse {
  header: { revision: string };
  kvs?: RawKeyValue[];
}

export async function get(key: Bytes, signal: AbortSignal): Promise<Stored> {
  const { header, kvs } = await call<RawRangeResponse>('kv/range', { key: toBase64(key), serializable: true }, signal);
  return { kv: kvs?.[0] ? parse(kvs[0]) : null, revision: Number(header.revision) };
}

/** The ranges that the roles of this user allow to be read, as the API writes them. */
export async function readableRanges(): Promise<RawRange[]> {
  const { roles = [] } = await call<{ roles?: string[] }>('auth/user/get', { name: session.user });
  const found = await Promise.all(roles.map((role) => call<{ perm?: { permType?: string; key?: string; range_end?: string }[] }>('auth/role/get', { role })));
  return found.flatMap((role) => role.perm ?? []).filter((one) => one.permType !== 'WRITE').map(({ key, range_end }) => ({ key, range_end }));
}

/** The key after a transaction. If that was not made, the key had changed since it was seen. */
export interface Outcome extends Stored {
  isMade: boolean;
}

/** Writes a value unless the key has changed. A lease stays with its key. */
export function put(key: Bytes, value: Bytes, seen: KeyValue | null): Promise<Outcome> {
  const request_put = { key: toBase64(key), value: toBase64(value), ignore_lease: Boolean(seen?.lease) };
  return unlessChanged(key, seen, { request_put });
}

/** Writes an old version's value and lease unless the key has changed. */
export const restore = ({ key, value, lease }: KeyValue, seen: KeyValue | null): Promise<Outcome> =>
  unlessChanged(key, seen, { request_put: { key: toBase64(key), value: toBase64(value), lease: lease || '0' } });

export const remove = (seen: KeyValue): Promise<Outcome> =>
  unlessChanged(seen.key, seen, { request_delete_range: { key: toBase64(seen.key) } });

interface RawTxnResponse {
  header: { revision: string };
  succeeded?: boolean;
  responses: { response_range?: RawRangeResponse }[];
}

async function unlessChanged(key: Bytes, seen: KeyValue | null, operation: object): Promise<Outcome> {
  const compare = [{ key: toBase64(key), target: 'MOD', result: 'EQUAL', mod_revision: String(seen?.modified ?? 0) }];
  const read = { request_range: { key: toBase64(key) } };
  try {
    const request = { compare, success: [operation, read], failure: [read] };
    const { header, succeeded = false, responses } = await call<RawTxnResponse>('kv/txn', request);
    const raw = responses.at(-1)!.response_range!.kvs?.[0];
    return { isMade: succeeded, kv: raw ? parse(raw) : null, revision: Number(header.revision) };
  } finally {
    keysChanged.notify();
  }
}
