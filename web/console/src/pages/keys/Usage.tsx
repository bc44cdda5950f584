import { call, isDenial } from '../../api';
import { type Bytes, etcdctl, fromBase64, show, size, toBase64 } from '../../bytes';
import { keysAt } from '../../keyAddress';
import { useKeyChanges } from '../../keyChanges';
import { Command } from '../../parts/Command';
import { useReading } from '../../reading';
import { Link } from '../../router';
import { counted } from '../../words';

interface RawSizes {
  keys?: string;
  live_bytes?: string;
  history_bytes?: string;
}

interface RawRow {
  name?: string;
  sizes?: RawSizes;
  cut?: boolean;
}

interface Measured {
  total?: RawSizes;
  prefixes?: RawRow[];
  rest?: RawSizes;
  keys?: RawRow[];
  partial?: boolean;
}

interface Sizes {
  keys: number;
  live: number;
  history: number;
}

interface Row extends Sizes {
  title: string;
  /** Where its link leads, if it has one. */
  to?: string;
}

const mostRows = 10;

const parse = (raw: RawSizes = {}): Sizes =>
  ({ keys: Number(raw.keys ?? 0), live: Number(raw.live_bytes ?? 0), history: Number(raw.history_bytes ?? 0) });
const bytesOf = (sizes: Sizes): number => sizes.live + sizes.history;

/** The member visits every key with the prefix, so the page waits until the typing pauses. */
const typingPause = 250;

/** Null if this user may read nothing there. */
async function measure(prefix: Bytes, signal: AbortSignal): Promise<Measured | null> {
  await new Promise((resume) => setTimeout(resume, typingPause));
  try {
    return await call<Measured>('space/usage', { prefix: toBase64(prefix), depth: 1, limit: mostRows, serializable: true }, signal);
  } catch (error) {
    if (isDenial(error)) return null;
    throw error;
  }
}

/** The figures of `etcdctl du` for a prefix; another prefix needs another `key`. */
export function Usage({ prefix }: { prefix: Bytes }) {
  const { found: measured, problem, again } = useReading((signal) => measure(prefix, signal));
  useKeyChanges(again);
  return (
    <section class="usage" aria-label="Sizes">
      {problem
        ? <p class="faint">The sizes could not be measured: {problem}</p>
        : measured && bytesOf(parse(measured.total)) > 0 && <Figures prefix={prefix} measured={measured} />}
      <p class="empty">Choose a key to see its value and its history.</p>
    </section>
  );
}

function Figures({ prefix, measured }: { prefix: Bytes; measured: Measured }) {
  const total = parse(measured.total);
  const rest = parse(measured.rest);
  // As in the list beside it, only what comes after the folder is shown.
  const titleOf = (key: Bytes) => show(key.slice(prefix.lastIndexOf('/') + 1)) || '(the folder itself)';
  const folders = (measured.prefixes ?? []).map((raw): Row => {
    const folder = prefix + fromBase64(raw.name);
    return { ...parse(raw.sizes), title: titleOf(folder), to: keysAt(folder) };
  });
  if (folders.length > 0 && bytesOf(rest) > 0) folders.push({ ...rest, title: '(other keys)' });
  const keys = (measured.keys ?? []).map((raw): Row => {
    const key = prefix + fromBase64(raw.name);
    const sizes = parse(raw.sizes);
    const note = `${raw.cut ? '…' : ''}${sizes.keys === 0 ? ' (deleted)' : ''}`;
    return { ...sizes, title: titleOf(key) + note, to: raw.cut ? undefined : keysAt(prefix, key) };
  });
  return (
    <>
      <h2>What fills {prefix ? <code>{show(prefix)}</code> : 'the database'}</h2>
      <p>
        {counted(total.keys, 'key')}
        {measured.partial && ' that you may read'}: <span class="swatch live" />
        {size(total.live)} live, and <span class="swatch history" />
        {size(total.history)} of history, which a compaction removes.
      </p>
      <Shares title="Largest folders" rows={folders} all={bytesOf(total)} countsKeys />
      <Shares title="Largest keys" rows={keys} all={bytesOf(total)} />
      <Command text={etcdctl('du', prefix ? [prefix] : [])} />
    </>
  );
}

function Shares({ title, rows, all, countsKeys }: { title: string; rows: Row[]; all: number; countsKeys?: boolean }) {
  if (rows.length === 0) return null;
  const percent = (bytes: number) => (100 * bytes) / all;
  return (
    <div class="card scroll" tabIndex={0}>
      <table aria-label={title}>
        <thead>
          <tr>
            <th scope="col">{title}</th>
            {[...(countsKeys ? ['Keys'] : []), 'Live', 'History', 'Share'].map((column) => (
              <th key={column} scope="col" class="number">{column}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, at) => (
            <tr key={at}>
              <th scope="row">
                {row.to ? (
                  // The list of keys has a link with the bare name, and a screen reader should tell the two apart.
                  <Link to={row.to} aria-label={`Open ${row.title}`}><code>{row.title}</code></Link>
                ) : (
                  <code>{row.title}</code>
                )}
                <div class="bar" aria-hidden="true">
                  <span class="live" style={{ width: `${percent(row.live)}%` }} />
                  <span class="history" style={{ width: `${percent(row.history)}%` }} />
                </div>
              </th>
              {countsKeys && <td class="number">{row.keys.toLocaleString('en')}</td>}
              <td class="number">{size(row.live)}</td>
              <td class="number">{size(row.history)}</td>
              <td class="number">{Math.round(percent(bytesOf(row)))} %</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
