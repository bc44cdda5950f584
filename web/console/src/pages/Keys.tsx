import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { stream } from '../api';
import { type Bytes, etcdctl, fromBase64, fromText, show, toText } from '../bytes';
import { catchFocus } from '../focus';
import type { RawEvent } from '../history';
import { type Filter, filterIn, keyIn, keysAt } from '../keyAddress';
import { keysChanged, useKeyChanges } from '../keyChanges';
import { type Entry, type Listing, list, pageSize } from '../keys';
import { Command } from '../parts/Command';
import { Problem } from '../parts/Problem';
import { rangeOf } from '../prefix';
import { mayPass, useReading } from '../reading';
import { Link, go, href } from '../router';
import { capital } from '../words';
import { KeyView } from './KeyView';
import { Matches } from './keys/Matches';
import { PrefixHistory } from './keys/PrefixHistory';
import { PrefixTools } from './keys/PrefixTools';
import { Report } from './keys/Report';
import { Rights } from './keys/Rights';
import { Usage } from './keys/Usage';
import { V2Keys } from './V2Keys';

export function Keys({ query }: { query: URLSearchParams }) {
  const isV2 = query.get('api') === 'v2';
  return (
    <>
      <div class="heading">
        <h1>Keys</h1>
        <div class="choice" role="group" aria-label="API">
          <Link to={href('keys')} aria-current={isV2 ? undefined : 'true'}>
            v3
          </Link>
          <Link to={href('keys', { api: 'v2' })} aria-current={isV2 ? 'true' : undefined}>
            v2
          </Link>
        </div>
      </div>
      {isV2 ? (
        <V2Keys key={query.get('path')} path={query.get('path') ?? '/'} />
      ) : (
        <V3Keys
          prefix={keyIn(query.get('prefix')) ?? ''}
          selected={keyIn(query.get('key'))}
          filter={filterIn(query)}
          showsHistory={query.get('show') === 'history'}
        />
      )}
    </>
  );
}

interface Place {
  prefix: Bytes;
  selected?: Bytes;
  filter: Filter;
}

function V3Keys({ prefix, selected, filter, showsHistory }: Place & { showsHistory: boolean }) {
  // After a change, the list stays as long as it was.
  const [wanted, setWanted] = useState({ prefix, entries: pageSize });
  const atLeast = wanted.prefix === prefix ? wanted.entries : pageSize;
  const { found: listing, problem, again } = useReading((signal) => list(prefix, atLeast, signal), undefined, `${atLeast} ${prefix}`);
  useKeyChanges(again);
  const [isWatching, setWatching] = useState(false);
  const tree = useRef<HTMLElement>(null);
  const opened = useRef<HTMLElement | null>(null);
  const isPartial = listing?.readable !== undefined;

  // On a phone the value takes the place of the list, and has to begin at the top. The list returns at the key that was open.
  useLayoutEffect(() => {
    if (tree.current!.offsetParent === null) {
      scrollTo(0, 0);
    } else if (selected === undefined) {
      opened.current?.scrollIntoView({ block: 'nearest' });
      catchFocus(opened.current);
    }
  }, [selected, showsHistory]);
  useLayoutEffect(() => {
    opened.current = tree.current!.querySelector('[aria-current]');
  });

  return (
    <div class={selected === undefined && !showsHistory ? 'keys' : 'keys open'}>
      <section class="tree" aria-label="Keys" ref={tree}>
        <Search prefix={prefix} filter={filter} />
        {filter.text === '' && <PrefixTools prefix={prefix} isReadable={!isPartial} />}
        {!showsHistory && <Report />}
        <Problem text={problem && (listing?.prefix === prefix ? `${capital(problem)}. The list may be old.` : problem)} />
        {!listing && !problem && <p class="empty">Reading…</p>}
        {listing && (listing.prefix === prefix || !problem) && (
          <Listed listing={listing} selected={selected} filter={filter} onMore={(entries) => setWanted({ prefix, entries })} />
        )}
        {listing && !isPartial && (
          <div class="below">
            <label class="switch">
              <input type="checkbox" checked={isWatching} onChange={(event) => setWatching(event.currentTarget.checked)} />
              show changes live
            </label>
            <Command text={etcdctl('get', [prefix], '--prefix --keys-only')} />
          </div>
        )}
        {isWatching && !isPartial && <Changes key={prefix} prefix={prefix} />}
      </section>
      {selected !== undefined ? (
        <KeyView key={selected} name={selected} back={keysAt(prefix, undefined, filter)} />
      ) : showsHistory ? (
        <PrefixHistory key={prefix} prefix={prefix} />
      ) : (
        <Usage key={prefix} prefix={prefix} />
      )}
    </div>
  );
}

/** While the next prefix is read, this still shows the last one, under its own name. */
function Listed({ listing, selected, filter, onMore }: Omit<Place, 'prefix'> & { listing: Listing; onMore: (entries: number) => void }) {
  const { prefix, spans, entries, hasMore, readable } = listing;
  const place = { prefix, selected, filter };
  const isKey = prefix !== '' && !prefix.endsWith('/') && spans[0]?.from === prefix;
  return (
    <div class="listed">
      {readable && <Rights listing={listing} />}
      {filter.text !== '' && spans.length > 0 ? (
        <Matches
          key={keysAt(prefix, undefined, filter) + JSON.stringify(spans)}
          spans={spans}
          text={fromText(filter.text)}
          inValues={filter.inValues}
          list={(keys) => <Entries entries={keys.map((key) => ({ key, isFolder: false }))} {...place} />}
        />
      ) : entries.length > 0 ? (
        <Entries key={prefix} entries={entries} {...place} />
      ) : (
        !readable && <p class="empty">{prefix ? `No key begins with ${show(prefix)}` : 'There are no keys.'}</p>
      )}
      {hasMore && filter.text === '' && (
        <div>
          <button type="button" class="more" onClick={() => onMore(entries.length + pageSize)}>
            Show more
          </button>
        </div>
      )}
      {isKey && entries[0]?.key !== prefix && selected !== prefix && (
        <p class="faint">
          If <code>{show(prefix)}</code> was deleted: <Link to={keysAt(prefix, prefix, filter)}>the history of this key</Link>
        </p>
      )}
    </div>
  );
}

function Search({ prefix, filter }: Place) {
  const box = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.key !== '/' || event.target instanceof HTMLInputElement || event.target instanceof HTMLTextAreaElement) return;
      event.preventDefault();
      box.current!.focus();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  const find = (change: Partial<Filter>) => go(keysAt(prefix, undefined, { ...filter, ...change }), true);
  const parent = prefix.slice(0, prefix.replace(/\/$/, '').lastIndexOf('/') + 1);
  return (
    <div class="search">
      {prefix !== '' && (
        <Link to={keysAt(parent, undefined, filter)} class="up" aria-label={`Up to ${show(parent) || 'all keys'}`}>
          ↑
        </Link>
      )}
      <input
        ref={box}
        type="search"
        value={toText(prefix) ?? show(prefix)}
        onInput={(event) => go(keysAt(fromText(event.currentTarget.value), undefined, filter), true)}
        onKeyDown={(event) => event.key === 'Enter' && prefix !== '' && !prefix.endsWith('/') && go(keysAt(prefix, prefix, filter))}
        placeholder="Keys that begin with…"
        aria-label="Keys that begin with"
        aria-keyshortcuts="/"
        spellcheck={false}
        autocapitalize="off"
      />
      <div class="contains">
        <input
          type="search"
          value={filter.text}
          onInput={(event) => find({ text: event.currentTarget.value })}
          placeholder="and contain…"
          aria-label="Keys that contain"
          spellcheck={false}
          autocapitalize="off"
        />
        <label class="switch">
          <input type="checkbox" checked={filter.inValues} onChange={(event) => find({ inValues: event.currentTarget.checked })} />
          also in values
        </label>
      </div>
    </div>
  );
}

function Entries({ entries, prefix, selected, filter }: Place & { entries: Entry[] }) {
  // Below a folder, only what comes after it is of interest.
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  return (
    <ul class="entries">
      {entries.map((entry) => (
        <li key={entry.key}>
          <Link
            to={entry.isFolder ? keysAt(entry.key, undefined, filter) : keysAt(prefix, entry.key, filter)}
            class={entry.isFolder ? 'folder' : 'key'}
            title={show(entry.key)}
            aria-current={entry.key === selected ? 'true' : undefined}
          >
            {show(entry.key.slice(folder.length)) || '(the folder itself)'}
          </Link>
        </li>
      ))}
    </ul>
  );
}

interface Change {
  number: number;
  time: string;
  isDelete: boolean;
  key: Bytes;
}

interface Watched {
  created?: boolean;
  cancel_reason?: string;
  events?: RawEvent[];
}

/** With more changes than this in a second the watch pauses, so that a busy prefix costs the member and the browser little. */
const mostChanges = 200;
const busyPause = 3000;

/** The latest changes below a prefix, as they happen. A watch that breaks is begun again. */
function Changes({ prefix }: { prefix: Bytes }) {
  const [changes, setChanges] = useState<Change[]>([]);
  const [problem, setProblem] = useState('');
  const [gap, setGap] = useState('');
  const [attempt, setAttempt] = useState(0);
  const count = useRef(0);
  useEffect(() => {
    const ending = new AbortController();
    let timer = 0;
    let pause = 0;
    let second = { began: 0, changes: 0 };
    const resume = () => void (pause = window.setTimeout(() => setAttempt(attempt + 1), busyPause));
    (async () => {
      const create_request = rangeOf(prefix);
      try {
        for await (const { events = [], created, cancel_reason } of stream<Watched>('watch', { create_request }, ending.signal)) {
          if (cancel_reason) throw new Error(cancel_reason);
          if (created) {
            setProblem('');
            // Keys may have changed before the watch began.
            keysChanged.notify();
          }
          if (events.length === 0) continue;
          const time = new Date().toLocaleTimeString([], { hour12: false });
          const latest = events.slice(-30).map((event) => ({ number: count.current++, time, isDelete: event.type === 'DELETE', key: fromBase64(event.kv.key) }));
          setChanges((before) => [...latest.reverse(), ...before].slice(0, 30));
          // The list is read again once for many changes.
          timer ||= window.setTimeout(() => {
            timer = 0;
            keysChanged.notify();
          }, 500);
          if (Date.now() - second.began > 1000) second = { began: Date.now(), changes: 0 };
          second.changes += events.length;
          if (second.changes > mostChanges) {
            setGap('There are too many changes to show each one. A longer prefix has fewer.');
            resume();
            return ending.abort();
          }
        }
        throw new Error('the member has ended it');
      } catch (error) {
        if (ending.signal.aborted) return;
        const { message } = error as Error;
        setProblem(`The watch has stopped: ${error instanceof TypeError ? 'the connection broke' : message}.`);
        setGap('Changes that were made while the watch had stopped are not shown here.');
        if (mayPass(error) && !/permission denied/.test(message)) resume();
      }
    })();
    return () => {
      clearTimeout(timer);
      clearTimeout(pause);
      ending.abort();
    };
  }, [attempt]);
  return (
    <div class="changes" aria-live="polite">
      {problem ? <p class="problem">{problem}</p> : changes.length === 0 && <p class="empty">Waiting for changes…</p>}
      {gap && <p class="faint">{gap}</p>}
      <ol>
        {changes.map((change) => (
          <li key={change.number}>
            <time>{change.time}</time> <b class={change.isDelete ? 'delete' : 'put'}>{change.isDelete ? 'delete' : 'put'}</b> <Link to={keysAt(prefix, change.key)}>{show(change.key)}</Link>
          </li>
        ))}
      </ol>
    </div>
  );
}
