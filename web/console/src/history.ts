/** The changes of a key or a prefix, from the store and the archive: src/base/Etcd.Protocol/Contracts/etcd/historypb/history.proto. */
import { stream } from './api';
import { type Bytes, fromBase64 } from './bytes';
import { type KeyValue, type RawKeyValue, parse } from './keys';
import type { RawRange } from './spans';

export interface RawEvent {
  type?: 'PUT' | 'DELETE';
  kv: RawKeyValue;
  prev_kv?: RawKeyValue;
}

export interface RawProgress {
  waiting?: boolean;
  unix_millis?: string;
  percent?: number;
}

interface Author {
  /** Not set if authentication was off. */
  user?: string;
  cause?: 'REQUEST' | 'LEASE_REVOKED' | 'LEASE_ENDED';
}

interface RawChange {
  revision: string;
  events?: RawEvent[];
  more_keys?: string;
  unix_millis?: string;
  may_be_earlier?: boolean;
  author?: Author;
}

interface RawGap {
  first_revision?: string;
  last_revision?: string;
  reason?: string;
  failed?: boolean;
}

interface RawResponse {
  changes?: RawChange[];
  progress?: RawProgress;
  gap?: RawGap;
  warning?: string;
  next_revision?: string;
}

export interface KeyEvent {
  key: Bytes;
  /** Null for a deletion. */
  after: KeyValue | null;
  /** Null if there was none, or it is unknown. */
  before: KeyValue | null;
}

/** What one revision did. */
export interface Change {
  revision: number;
  events: KeyEvent[];
  /** The keys that the events leave out. */
  moreKeys: number;
  /** In milliseconds; 0 if it is unknown. */
  time: number;
  mayBeEarlier: boolean;
  author?: Author;
}

/** Revisions whose changes are unknown. */
export interface Gap {
  /** 0 if nothing earlier is known either. */
  first: number;
  last: number;
  reason: string;
  /** The archive may have the changes, but the member could not read them. */
  hasFailed: boolean;
}

export interface History {
  /** The newest first. */
  rows: (Change | Gap)[];
  /** The newest revision that is still to be read; 0 for the present one, and null at the end. */
  next: number | null;
  warning: string;
  /** Of the search in the archive. */
  progress?: RawProgress;
}

export interface Subject extends RawRange {
  keys_only?: boolean;
  prev_kv?: boolean;
}

export const unread: History = { rows: [], next: 0, warning: '' };

const changesAtOnce = 20;

export const isChange = (row: Change | Gap): row is Change => 'revision' in row;

const parseChange = (raw: RawChange): Change => ({
  revision: Number(raw.revision),
  events: (raw.events ?? []).map(({ type, kv, prev_kv }) => ({
    key: fromBase64(kv.key),
    after: type === 'DELETE' ? null : parse(kv),
    before: prev_kv ? parse(prev_kv) : null,
  })),
  moreKeys: Number(raw.more_keys ?? 0),
  time: Number(raw.unix_millis ?? 0),
  mayBeEarlier: raw.may_be_earlier ?? false,
  author: raw.author,
});

const parseGap = (raw: RawGap): Gap =>
  ({ first: Number(raw.first_revision ?? 0), last: Number(raw.last_revision ?? 0), reason: raw.reason ?? '', hasFailed: !!raw.failed });

function withResponse({ rows, next, warning }: History, response: RawResponse): History {
  const changes = (response.changes ?? []).map(parseChange);
  const gaps = response.gap ? [parseGap(response.gap)] : [];
  // A list that continues within a gap reports that gap again.
  const isNew = (one: Gap) => !rows.some((row) => !isChange(row) && row.first === one.first);
  return {
    rows: [...rows, ...changes, ...gaps.filter(isNew)],
    next: Number(response.next_revision ?? 0) || (changes.length > 0 ? changes.at(-1)!.revision - 1 : next),
    warning: response.warning || warning,
    progress: response.progress,
  };
}

/** The next changes after those of `before`. Yields after each response. */
export async function* readOlder(subject: Subject, before: History, signal: AbortSignal): AsyncGenerator<History> {
  let [history, goesOn] = [before, false];
  const request = { ...subject, limit: changesAtOnce, max_revision: String(before.next) };
  for await (const response of stream<RawResponse>('history/list', request, signal)) {
    goesOn = Number(response.next_revision ?? 0) > 0;
    yield (history = withResponse(history, response));
  }
  yield { ...history, next: goesOn ? history.next : null, progress: undefined };
}

/** The newest changes. Where they meet those of `known`, these follow, so that the archive is not searched twice. */
export async function* readNewest(subject: Subject, known: History, signal: AbortSignal): AsyncGenerator<History> {
  const newest = known.rows.find(isChange)?.revision;
  for await (const history of readOlder(subject, unread, signal)) {
    if (history.rows.some((row) => isChange(row) && row.revision === newest)) {
      const last = history.rows.findLastIndex(isChange);
      const met = known.rows.findIndex((row) => isChange(row) && row.revision === (history.rows[last] as Change).revision);
      yield met < 0
        ? { ...history, progress: undefined }
        : { rows: [...history.rows.slice(0, last + 1), ...known.rows.slice(met + 1)], next: known.next, warning: history.warning };
      return;
    }
    // What is known stays on the page until there is something newer.
    yield history.rows.length > 0 || history.next === null ? history : { ...known, progress: history.progress };
  }
}
