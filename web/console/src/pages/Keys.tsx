import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type ApiError, session, stream } from '../api';
import { type Bytes, etcdctl, fromBase64, fromText, show, toText } from '../bytes';
import { type Filter, filterIn, keyIn, keysAt } from '../keyAddress';
import { type Entry, list, readableRanges } from '../keys';
import { Command } from '../parts/Command';
import { rangeOf } from '../prefix';
import { Link, go, href } from '../router';
import { KeyView } from './KeyView';
import { Matches } from './keys/Matches';
import { PrefixTools } from './keys/PrefixTools';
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
        <V2Keys path={query.get('path') ?? '/'} />
      ) : (
        <V3Keys prefix={keyIn(query.get('prefix')) ?? ''} selected={keyIn(query.get('key'))} filter={filterIn(query)} />
      )}
    </>
  );
}

interface Place {
  prefix: Bytes;
  selected?: Bytes;
  filter: Filter;
}

function V3Keys({ prefix, selected, filter }: Place) {
  const [entries, setEntries] = useState<Entry[] | null>(null);
  const [next, setNext] = useState<Bytes | null>(null);
  const [error, setError] = useState<ApiError | null>(null);
  const [loads, setLoads] = useState(0);
  const [isWatching, setWatching] = useState(false);
  const reload = () => setLoads((n) => n + 1);
  const listed = useRef<Bytes | null>(null);
  const tree = useRef<HTMLElement>(null);
  const opened = useRef<Element | null>(null);

  // On a phone the value takes the place of the list, and has to begin at the top. The list returns at the key that was open.
  useLayoutEffect(() => {
    if (tree.current!.offsetParent === null) scrollTo(0, 0);
    else if (selected === undefined) opened.current?.scrollIntoView({ block: 'nearest' });
    opened.current = tree.current!.querySelector('[aria-current]');
  }, [selected]);

  useEffect(() => {
    const ending = new AbortController();
    // Each letter of a search would otherwise be a request.
    const timer = setTimeout(async () => {
      try {
        // After a change, the list stays as long as it was.
        const page = await list(prefix, null, ending.signal, listed.current === prefix ? entries?.length : 0);
        listed.current = prefix;
        setEntries(page.entries);
        setNext(page.next);
        setError(null);
      } catch (problem) {
        if (!ending.signal.aborted) setError(problem as ApiError);
      }
    }, entries ? 120 : 0);
    return () => {
      clearTimeout(timer);
      ending.abort();
    };
  }, [prefix, loads]);

  const more = async () => {
    const page = await list(prefix, next, new AbortController().signal);
    setEntries([...entries!, ...page.entries]);
    setNext(page.next);
  };

  return (
    <div class={selected === undefined ? 'keys' : 'keys open'}>
      <section class="tree" aria-label="Keys" ref={tree}>
        <Search prefix={prefix} filter={filter} />
        {filter.text === '' && <PrefixTools prefix={prefix} onChange={reload} />}
        {error ? (
          <Refused error={error} prefix={prefix} />
        ) : filter.text !== '' ? (
          <Matches
            key={keysAt(prefix, undefined, filter)}
            prefix={prefix}
            text={fromText(filter.text)}
            inValues={filter.inValues}
            list={(keys) => (
              <Entries entries={keys.map((key) => ({ key, isFolder: false }))} prefix={prefix} selected={selected} filter={filter} />
            )}
          />
        ) : entries === null ? (
          <p class="empty">Reading…</p>
        ) : entries.length === 0 ? (
          <p class="empty">{prefix ? `No key begins with ${show(prefix)}` : 'There are no keys yet.'}</p>
        ) : (
          <Entries entries={entries} prefix={prefix} selected={selected} filter={filter} />
        )}
        {next !== null && !error && filter.text === '' && (
          <button type="button" class="more" onClick={() => more().catch(setError)}>
            Show more
          </button>
        )}
        <div class="below">
          <label class="switch">
            <input type="checkbox" checked={isWatching} onChange={(event) => setWatching(event.currentTarget.checked)} /> show changes live
          </label>
          <Command text={etcdctl('get', [prefix], '--prefix --keys-only')} />
        </div>
        {isWatching && <Changes key={prefix} prefix={prefix} onChange={reload} />}
      </section>
      {selected === undefined ? (
        <Usage key={prefix} prefix={prefix} changes={loads} />
      ) : (
        <KeyView key={selected} name={selected} back={keysAt(prefix, undefined, filter)} onChange={reload} changes={loads} />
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

/** With more changes than this in a second the watch pauses, so that a busy prefix costs the member and the browser little. */
const mostChanges = 200;
const busyPause = 3000;

/** The latest changes below a prefix, as they happen. */
function Changes({ prefix, onChange }: { prefix: Bytes; onChange: () => void }) {
  const [changes, setChanges] = useState<Change[]>([]);
  const [problem, setProblem] = useState('');
  const [pauses, setPauses] = useState(0);
  const count = useRef(0);
  useEffect(() => {
    const ending = new AbortController();
    let timer = 0;
    let pause = 0;
    let second = { began: 0, changes: 0 };
    (async () => {
      const create_request = rangeOf(prefix);
      try {
        for await (const { events = [], cancel_reason } of stream<{ cancel_reason?: string; events?: { type?: string; kv: { key: string } }[] }>('watch', { create_request }, ending.signal)) {
          if (cancel_reason) throw new Error(cancel_reason);
          if (events.length === 0) continue;
          const time = new Date().toLocaleTimeString([], { hour12: false });
          const latest = events.slice(-30).map((event) => ({ number: count.current++, time, isDelete: event.type === 'DELETE', key: fromBase64(event.kv.key) }));
          setChanges((before) => [...latest.reverse(), ...before].slice(0, 30));
          // The list is read again once for many changes.
          timer ||= window.setTimeout(() => {
            timer = 0;
            onChange();
          }, 500);
          if (Date.now() - second.began > 1000) second = { began: Date.now(), changes: 0 };
          second.changes += events.length;
          if (second.changes > mostChanges) {
            pause = window.setTimeout(() => setPauses(pauses + 1), busyPause);
            return ending.abort();
          }
        }
        setProblem('The member has ended the watch.');
      } catch (error) {
        if (!ending.signal.aborted) setProblem((error as Error).message);
      }
    })();
    return () => {
      clearTimeout(timer);
      clearTimeout(pause);
      ending.abort();
    };
  }, [pauses]);
  return (
    <div class="changes" aria-live="polite">
      {problem ? <p class="problem">{problem}</p> : changes.length === 0 && <p class="empty">Waiting for changes…</p>}
      {pauses > 0 && <p class="faint">There are too many changes to show each one. A longer prefix has fewer.</p>}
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

/** Without the right to read here: where this user may read. */
function Refused({ error, prefix }: { error: ApiError; prefix: Bytes }) {
  const [ranges, setRanges] = useState<{ key: Bytes; isPrefix: boolean }[] | null>(null);
  const { isDenied } = error;
  useEffect(() => {
    if (!isDenied) return;
    readableRanges().then(
      (found) => setRanges(found.map((one) => ({ key: fromBase64(one.key), isPrefix: Boolean(one.range_end) }))),
      () => setRanges([]),
    );
  }, [isDenied]);
  if (!isDenied) return <p class="problem">{error.message}</p>;
  return (
    <div class="refused">
      <p>
        {session.user || 'This user'} may not read {prefix ? <code>{show(prefix)}</code> : 'all keys'}.
      </p>
      {ranges && ranges.length > 0 && (
        <>
          <p>These may be read:</p>
          <ul class="entries">
            {ranges.map(({ key, isPrefix }) => (
              <li key={key}>
                <Link to={isPrefix ? keysAt(key) : keysAt(key, key)} class={isPrefix ? 'folder' : 'key'}>
                  {show(key)}
                </Link>
              </li>
            ))}
          </ul>
        </>
      )}
    </div>
  );
}
