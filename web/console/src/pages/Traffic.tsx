import { ApiError, data } from '../api';
import { fromBase64, fromText, show, size } from '../bytes';
import { useReading } from '../reading';
import { go, href } from '../router';

interface Usage {
  reads: number;
  writes: number;
  rejected: number;
  bytes: number;
}

interface Row extends Usage {
  name: string;
  key?: string;
  error: number;
}

interface Top {
  seconds: number;
  by: string;
  members: string[];
  missing: { member: string; reason: string }[];
  total: Usage;
  users: Row[];
  addresses: Row[];
  prefixes: Row[];
}

/** The figures of `etcdctl top`. Members count only while this page is visible. */
export function Traffic({ query }: { query: URLSearchParams }) {
  const [by, depth] = [query.get('by') === 'bytes' ? 'bytes' : 'calls', String(Number(query.get('depth')) || 2)];
  const choose = (change: { by?: string; depth?: string }) => go(href('traffic', { by, depth, ...change }), true);
  return (
    <>
      <div class="heading">
        <h1>Traffic</h1>
        <label>
          Rank by{' '}
          <select value={by} onChange={(event) => choose({ by: event.currentTarget.value })}>
            <option>calls</option>
            <option>bytes</option>
          </select>
        </label>
        <label>
          Parts of a prefix{' '}
          <select value={depth} onChange={(event) => choose({ depth: event.currentTarget.value })}>
            {['1', '2', '3', '4', '5', '6'].map((parts) => (
              <option key={parts}>{parts}</option>
            ))}
          </select>
        </label>
      </div>
      <Figures key={by + depth} path={`top?ms=2000&by=${by}&depth=${depth}`} />
    </>
  );
}

function Figures({ path }: { path: string }) {
  const read = (signal: AbortSignal) =>
    data<Top>(path, signal).catch((error) => {
      const isDenied = error instanceof ApiError && error.isDenied;
      throw isDenied ? new Error('Only a user with the role root or etcd:monitor may see who calls.') : error;
    });
  const { found: top, problem } = useReading(read, 1000);
  if (problem) return <p class="problem">{problem}</p>;
  if (!top) return <p class="empty">Counting…</p>;
  const calls = top.total.reads + top.total.writes;
  return (
    <>
      <p>
        <b>{rate(calls / top.seconds)}</b> calls and <b>{size(Math.round(top.total.bytes / top.seconds))}</b> a second on{' '}
        {top.members.join(', ') || 'no member'}. <span class="faint">Health checks, metrics and the events of watches are not counted.</span>
      </p>
      {top.missing.map(({ member, reason }) => (
        <p key={member} class="problem">
          Not counted: {member}: {reason}
        </p>
      ))}
      {calls === 0 && <p class="empty">No calls in the last {top.seconds} seconds.</p>}
      <Ranking top={top} rows={top.users} title="Users" nameless="no user" />
      <Ranking top={top} rows={top.addresses} title="Addresses" nameless="Unix socket" />
      <Ranking top={top} rows={top.prefixes} title="Prefixes" nameless="empty key" />
    </>
  );
}

const rate = (perSecond: number) => perSecond.toLocaleString('en', { maximumFractionDigits: perSecond < 10 ? 1 : 0 });

function Ranking({ top, rows, title, nameless }: { top: Top; rows: Row[]; title: string; nameless: string }) {
  if (rows.length === 0) return null;
  const weight = (usage: Usage) => (top.by === 'bytes' ? usage.bytes : usage.reads + usage.writes);
  const bytes = (count: number) => size(Math.round(count / top.seconds));
  const calls = (count: number) => rate(count / top.seconds);
  return (
    <section aria-labelledby={title}>
      <h2 id={title}>{title}</h2>
      <div class="card scroll" tabIndex={0}>
        <table class="traffic">
          <thead>
            <tr>
              <th scope="col">Name</th>
              {['Calls/s', 'Reads/s', 'Writes/s', 'Rejected/s', 'Bytes/s', 'Too low by'].map((column) => (
                <th key={column} scope="col" class="number">
                  {column}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={row.key ?? row.name}>
                <th scope="row">
                  {row.name ? <code>{show(row.key ? fromBase64(row.key) : fromText(row.name))}</code> : <span class="faint">{nameless}</span>}
                  <div class="bar">
                    <span class="used" style={{ width: `${(100 * weight(row)) / (weight(top.total) || 1)}%` }} />
                  </div>
                </th>
                <td class="number">{calls(row.reads + row.writes)}</td>
                <td class="number">{calls(row.reads)}</td>
                <td class="number">{calls(row.writes)}</td>
                <td class="number">{calls(row.rejected)}</td>
                <td class="number">{bytes(row.bytes)}</td>
                <td class="number faint">
                  {row.error === 0 ? 'exact' : `≤ ${top.by === 'bytes' ? bytes(row.error) : `${calls(row.error)} calls`}/s`}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
