/** Ranges of keys, and the parts of a prefix that a user with few rights may read. */
import { type Bytes, fromBase64, prefixEnd, toBase64 } from './bytes';

/** The keys from `from` up to, but not, `end`. As in the API, "\0" is no end. */
export interface Span {
  from: Bytes;
  end: Bytes;
}

export interface RawRange {
  key?: string;
  range_end?: string;
}

const endless = '\0';

const isBefore = (key: Bytes, end: Bytes): boolean => end === endless || key < end;

const endsFirst = (left: Bytes, right: Bytes): boolean => left !== endless && isBefore(left, right);

export const spanOf = (prefix: Bytes): Span => ({ from: prefix || '\0', end: prefixEnd(prefix) });

export const rawRangeOf = ({ from, end }: Span): Required<RawRange> => ({ key: toBase64(from), range_end: toBase64(end) });

function parse({ key, range_end }: RawRange): Span {
  const from = fromBase64(key) || '\0';
  return { from, end: fromBase64(range_end) || from + '\0' };
}

/** What is left of the spans from a key on. */
export const spansFrom = (spans: Span[], key: Bytes): Span[] =>
  spans.map(({ from, end }) => ({ from: from < key ? key : from, end })).filter(({ from, end }) => isBefore(from, end));

/** The keys of a prefix that are in any of the ranges, as sorted spans that do not overlap. */
export function spansWithin(prefix: Bytes, ranges: RawRange[]): Span[] {
  const whole = spanOf(prefix);
  const cut = ranges.map(parse).map(({ from, end }) => ({ from, end: endsFirst(end, whole.end) ? end : whole.end }));
  const spans: Span[] = [];
  for (const span of spansFrom(cut, whole.from).toSorted((left, right) => (left.from < right.from ? -1 : 1))) {
    const last = spans.at(-1);
    if (!last || !isBefore(span.from, last.end)) spans.push(span);
    else if (endsFirst(last.end, span.end)) last.end = span.end;
  }
  return spans;
}

/** A prefix that all keys of the range have. */
export function prefixOfRange(range: RawRange): Bytes {
  const { from, end } = parse(range);
  let length = from.length;
  while (length > 0 && endsFirst(prefixEnd(from.slice(0, length)), end)) length--;
  return from === '\0' && end === endless ? '' : from.slice(0, length);
}
