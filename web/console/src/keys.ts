/** Keys of the v3 store, a page at a time. Reads are answered by this member alone, so that they work without a quorum. */
import { call, session } from './api';
import { type Bytes, fromBase64, prefixEnd, toBase64 } from './bytes';

export interface KeyValue {
  key: Bytes;
  value: Bytes;
  version: number;
  created: number;
  modified: number;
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
  entries: Entry[];
  /** Where the next page begins; null if this was the last one. */
  next: Bytes | null;
}

const pageSize = 100;

const parse = (raw: RawKeyValue): KeyValue => ({
  key: fromBase64(raw.key),
  value: fromBase64(raw.value),
  version: Number(raw.version ?? 0),
  created: Number(raw.create_revision ?? 0),
  modified: Number(raw.mod_revision ?? 0),
  lease: raw.lease && raw.lease !== '0' ? BigInt(raw.lease).toString(16) : '',
});

/** The part of a key up to and with the next slash after the prefix; null if there is none. */
function folderOf(key: Bytes, prefix: Bytes): Bytes | null {
  const slash = key.indexOf('/', prefix.length + 1);
  return slash < 0 ? null : key.slice(0, slash + 1);
}

/** What stands directly below a prefix. Folders are jumped over, so a million keys in one cost no more than one key. */
export async function list(prefix: Bytes, from: Bytes | null, signal: AbortSignal, atLeast = 0): Promise<Listing> {
  const entries: Entry[] = [];
  const end = prefixEnd(prefix);
  let cursor = from ?? (prefix || '\0');
  while (entries.length < Math.max(pageSize, atLeast)) {
    const { kvs = [], more } = await call<{ kvs?: RawKeyValue[]; more?: boolean }>(
      'kv/range',
      { key: toBase64(cursor), range_end: toBase64(end), limit: pageSize, keys_only: true, serializable: true },
      signal,
    );
    for (const raw of kvs) {
      const key = fromBase64(raw.key);
      const folder = folderOf(key, prefix);
      if (folder === null) entries.push({ key, isFolder: false });
      else if (entries.at(-1)?.key !== folder) entries.push({ key: folder, isFolder: true });
    }
    const last = entries.at(-1);
    if (!more || !last) return { entries, next: null };
    cursor = last.isFolder ? prefixEnd(last.key) : last.key + '\0';
  }
  return { entries, next: cursor };
}

/** A key as it is, or as it was at a revision; null if it does not exist. */
export async function get(key: Bytes, revision = 0, signal?: AbortSignal): Promise<KeyValue | null> {
  const { kvs } = await call<{ kvs?: RawKeyValue[] }>('kv/range', { key: toBase64(key), revision: String(revision), serializable: true }, signal);
  return kvs?.[0] ? parse(kvs[0]) : null;
}

/** Some older versions, the newest first, back to the key's creation or the last compaction. */
export async function versionsBefore(current: KeyValue, most: number, signal: AbortSignal): Promise<KeyValue[]> {
  const versions: KeyValue[] = [];
  let newer = current;
  while (versions.length < most && newer.version > 1) {
    const older = await get(current.key, newer.modified - 1, signal).catch((error: Error) => {
      if (/compacted/.test(error.message)) return null;
      throw error;
    });
    if (!older) break;
    versions.push(older);
    newer = older;
  }
  return versions;
}

/** The ranges that the roles of this user allow to be read, as the API writes them. */
export async function readableRanges(): Promise<{ key?: string; range_end?: string }[]> {
  const { roles = [] } = await call<{ roles?: string[] }>('auth/user/get', { name: session.user });
  const found = await Promise.all(roles.map((role) => call<{ perm?: { permType?: string; key?: string; range_end?: string }[] }>('auth/role/get', { role })));
  return found.flatMap((role) => role.perm ?? []).filter((one) => one.permType !== 'WRITE').map(({ key, range_end }) => ({ key, range_end }));
}

/** Writes a value unless somebody else has changed the key. A lease stays with its key. */
export async function put(key: Bytes, value: Bytes, seen: KeyValue | null): Promise<void> {
  const request_put = { key: toBase64(key), value: toBase64(value), ignore_lease: Boolean(seen?.lease) };
  await unlessChanged(key, seen, { request_put });
}

export const remove = (seen: KeyValue): Promise<void> => unlessChanged(seen.key, seen, { request_delete_range: { key: toBase64(seen.key) } });

async function unlessChanged(key: Bytes, seen: KeyValue | null, operation: object): Promise<void> {
  const compare = [{ key: toBase64(key), target: 'MOD', result: 'EQUAL', mod_revision: String(seen?.modified ?? 0) }];
  const { succeeded } = await call<{ succeeded?: boolean }>('kv/txn', { compare, success: [operation] });
  if (succeeded) return;
  if (!seen) throw new Error('This key exists already, and was not overwritten. Open it to edit its value.');
  throw new Error('Somebody else has changed this key meanwhile. Look at the new value, then try again.');
}
