/** Search by substring. The API has none, so the page reads the keys, in rounds of a bounded size. */
import { callPatiently } from './api';
import { type Bytes, fromBase64 } from './bytes';
import { type Page, bytesOf, pagesOf } from './prefix';
import { type Span, rawRangeOf, spansFrom } from './spans';

export interface Query {
  spans: Span[];
  text: Bytes;
  inValues: boolean;
}

export interface Progress {
  matches: Bytes[];
  searched: number;
  /** Keys that are still to be searched. */
  left: number;
  /** Where they begin. */
  next: Bytes;
}

export const nothing: Progress = { matches: [], searched: 0, left: 0, next: '' };

const round = { matches: 100, keys: 250_000, bytes: 64 << 20 };

/** Only ASCII: other bytes are parts of characters. */
const lower = (bytes: Bytes): Bytes => bytes.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** The pages of several spans. The count of each includes the keys of the later spans. */
async function* pagesOfAll(spans: Span[], keysOnly: boolean, signal: AbortSignal): AsyncGenerator<Page> {
  const countOf = async (span: Span) =>
    Number((await callPatiently<Page>('kv/range', { ...rawRangeOf(span), count_only: true, serializable: true }, signal)).count ?? 0);
  const counts = await Promise.all(spans.slice(1).map(countOf));
  for (const [at, span] of spans.entries()) {
    const later = counts.slice(at).reduce((sum, count) => sum + count, 0);
    for await (const page of pagesOf({ span, keysOnly }, signal)) yield { ...page, count: String(Number(page.count ?? 0) + later) };
  }
}

/** One round, which continues `before`. Yields after each page. */
export async function* search({ spans, text, inValues }: Query, before: Progress, signal: AbortSignal): AsyncGenerator<Progress> {
  const wanted = lower(text);
  const matches = [...before.matches];
  let [searched, next, bytes] = [before.searched, before.next, 0];
  const hasEnough = () => matches.length - before.matches.length === round.matches;
  for await (const page of pagesOfAll(spansFrom(spans, next), !inValues, signal)) {
    let left = Number(page.count);
    for (const one of page.kvs) {
      const key = fromBase64(one.key);
      if (lower(key).includes(wanted) || lower(fromBase64(one.value)).includes(wanted)) matches.push(key);
      next = key + '\0';
      searched++;
      left--;
      if (hasEnough()) break;
    }
    yield { matches: [...matches], searched, left, next };
    bytes += bytesOf(page.kvs);
    if (hasEnough() || searched - before.searched >= round.keys || bytes >= round.bytes) return;
  }
}

/** Searches from the first key on, as far as `before` had come. */
export async function searchAgain(query: Query, before: Progress, signal: AbortSignal): Promise<Progress> {
  let found = nothing;
  do {
    for await (found of search(query, found, signal)) if (before.left > 0 && found.next >= before.next) return found;
  } while (found.left > 0 && found.next < before.next);
  return found;
}
