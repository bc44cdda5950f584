/** All keys that begin with a prefix: reading them in pages, counting them and deleting them. */
import { ApiError, TooLarge, call, callPatiently } from './api';
import { type Bytes, fromBase64, toBase64 } from './bytes';
import type { RawKeyValue } from './keys';
import { type Span, rawRangeOf, spanOf } from './spans';

export interface Page {
  header: { cluster_id?: string; member_id?: string; revision: string; raft_term?: string };
  kvs: RawKeyValue[];
  more?: boolean;
  /** Of this page and all that follow. */
  count?: string;
}

interface Walk {
  span: Span;
  keysOnly?: boolean;
  /** All pages are of the revision of the first. */
  isOneRevision?: boolean;
  /** An earlier revision to read. */
  revision?: number;
}

const firstLimit = 100;
const mostLimit = 10_000;
const wantedPageBytes = 4 << 20;
const mostPageBytes = 32 << 20;

export const rangeOf = (prefix: Bytes) => rawRangeOf(spanOf(prefix));

export const bytesOf = (kvs: RawKeyValue[]): number => kvs.reduce((sum, one) => sum + one.key.length + (one.value?.length ?? 0), 0);

const isTooLarge = (error: unknown) => error instanceof TooLarge || (error instanceof ApiError && /in pages/.test(error.message));

/** The API limits a page by keys, not by bytes: each page's size sets the limit of the next. */
export async function* pagesOf({ span, keysOnly, isOneRevision, revision = 0 }: Walk, signal: AbortSignal): AsyncGenerator<Page> {
  const request = { ...rawRangeOf(span), keys_only: keysOnly, serializable: true, limit: firstLimit, revision: String(revision) };
  for (;;) {
    let page: Page;
    try {
      page = await callPatiently<Page>('kv/range', request, signal, request.limit > 1 ? mostPageBytes : Infinity);
    } catch (error) {
      if (!isTooLarge(error) || request.limit === 1) throw error;
      request.limit = Math.ceil(request.limit / 10);
      continue;
    }
    page.kvs ??= [];
    yield page;
    if (!page.more) return;
    if (isOneRevision && request.revision === '0') request.revision = page.header.revision;
    request.key = toBase64(fromBase64(page.kvs.at(-1)!.key) + '\0');
    request.limit = Math.min(mostLimit, Math.ceil(request.limit * Math.min(4, wantedPageBytes / bytesOf(page.kvs))));
  }
}

export interface Census {
  count: number;
  revision: string;
  first: Bytes[];
}

export async function countKeys(prefix: Bytes, signal: AbortSignal): Promise<Census> {
  const { header, kvs = [], count = '0' } = await call<Page>('kv/range', { ...rangeOf(prefix), limit: 5, keys_only: true }, signal);
  return { count: Number(count), revision: header.revision, first: kvs.map((one) => fromBase64(one.key)) };
}

/** Returns how many keys were deleted; null, and deletes none, if one was created after `counted`. */
export async function deletePrefix(prefix: Bytes, counted: Census | null): Promise<number | null> {
  const range = rangeOf(prefix);
  const compare = counted ? [{ ...range, target: 'CREATE', result: 'LESS', create_revision: String(BigInt(counted.revision) + 1n) }] : [];
  const { succeeded, responses } = await call<{ succeeded?: boolean; responses: { response_delete_range: { deleted?: string } }[] }>(
    'kv/txn',
    { compare, success: [{ request_delete_range: range }] },
  );
  return succeeded ? Number(responses[0].response_delete_range.deleted ?? 0) : null;
}
