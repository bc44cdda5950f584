/** Search by substring. The API has none, so the page reads the keys, in rounds of a bounded size. */
import { type Bytes, fromBase64 } from './bytes';
import { bytesOf, pagesOf } from './prefix';

export interface Query {
  prefix: Bytes;
  text: Bytes;
  inValues: boolean;
}

export interface Progress {
  matches: Bytes[];
  searched: number;
  /** Keys that are still to be searched. */
  left: number;
  /** Where they begin. */
  next?: Bytes;
}

const round = { matches: 100, keys: 250_000, bytes: 64 << 20 };

/** Only ASCII: other bytes are parts of characters. */
const lower = (bytes: Bytes): Bytes => bytes.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** One round, which continues `before`. Yields after each page. */
export async function* search({ prefix, text, inValues }: Query, before: Progress, signal: AbortSignal): AsyncGenerator<Progress> {
  const wanted = lower(text);
  const matches = [...before.matches];
  let [searched, bytes] = [before.searched, 0];
  const hasEnough = () => matches.length - before.matches.length === round.matches;
  for await (const page of pagesOf({ prefix, from: before.next, keysOnly: !inValues }, signal)) {
    let [last, left] = ['', Number(page.count ?? 0)];
    for (const one of page.kvs) {
      last = fromBase64(one.key);
      if (lower(last).includes(wanted) || lower(fromBase64(one.value)).includes(wanted)) matches.push(last);
      searched++;
      left--;
      if (hasEnough()) break;
    }
    yield { matches: [...matches], searched, left, next: last + '\0' };
    bytes += bytesOf(page.kvs);
    if (hasEnough() || searched - before.searched >= round.keys || bytes >= round.bytes) return;
  }
}
