/** Reads the keys of a prefix that one revision has deleted, with their last values. */
import { stream } from '../api';
import type { Bytes } from '../bytes';
import type { RawEvent, RawProgress } from '../history';
import { type RawKeyValue, parse } from '../keys';
import { readLease } from '../leases';
import { pagesOf, rangeOf } from '../prefix';
import { spanOf } from '../spans';
import type { FileKey } from './keyFile';

function toFileKey(raw: RawKeyValue): FileKey {
  const { key, value, lease } = parse(raw);
  return { key, value, hadLease: lease !== '', lease: lease === '' ? undefined : raw.lease };
}

/** A key gets its lease again if that still runs. */
async function withLiveLeases(keys: FileKey[], signal: AbortSignal): Promise<FileKey[]> {
  const live = new Set<string | undefined>();
  for (const id of new Set(keys.flatMap(({ lease }) => lease ?? []))) if ((await readLease(id, false, signal)).left > 0) live.add(id);
  return keys.map((one) => (live.has(one.lease) ? { ...one, hadLease: false } : { ...one, lease: undefined }));
}

async function fromStore(prefix: Bytes, revision: number, signal: AbortSignal): Promise<FileKey[]> {
  const span = spanOf(prefix);
  const left = new Set<string>();
  for await (const { kvs } of pagesOf({ span, revision, keysOnly: true }, signal)) for (const { key } of kvs) left.add(key);
  const keys: FileKey[] = [];
  for await (const { kvs } of pagesOf({ span, revision: revision - 1 }, signal)) {
    keys.push(...kvs.filter(({ key }) => !left.has(key)).map(toFileKey));
  }
  return keys;
}

async function fromArchive(prefix: Bytes, revision: number, onSearch: (progress: RawProgress) => void, signal: AbortSignal) {
  const request = { ...rangeOf(prefix), revision: String(revision), only_changed: true };
  const keys: FileKey[] = [];
  for await (const { events = [], progress } of stream<{ events?: RawEvent[]; progress?: RawProgress }>('history/read', request, signal)) {
    if (progress) onSearch(progress);
    keys.push(...events.filter((event) => event.type === 'DELETE').map((event) => toFileKey(event.prev_kv!)));
  }
  return keys;
}

/** In the order of the keys. */
export async function readDeletedKeys(prefix: Bytes, revision: number, onSearch: (progress: RawProgress) => void, signal: AbortSignal) {
  const keys = await fromStore(prefix, revision, signal).catch((error: Error) => {
    if (!/compacted/.test(error.message)) throw error;
    return fromArchive(prefix, revision, onSearch, signal);
  });
  return withLiveLeases(keys, signal);
}
