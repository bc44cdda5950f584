import type { ComponentChildren } from 'preact';
import type { Live } from '../cluster';
import { type Condition, conditionOf, lacksLeader } from '../condition';
import { useReading } from '../reading';
import { fetchFromMember, isRelayed } from '../relay';
import { Link, href } from '../router';
import { capital } from '../words';

const silent = 'This member does not answer.';

/** The line above a page while the cluster is in trouble. */
export function Trouble({ live: { data: cluster, state } }: { live: Live }) {
  if (state === 'login' && isRelayed()) return null;
  if (state === 'login' || state === 'starting') return <PublicHealth isStarting={state === 'starting'} />;
  if (state === 'lost') return <Banner level="error" title={silent}>What this page shows may be old.</Banner>;
  if (state === 'full') return <Banner level="warning" title="No live state.">Too many pages are open on this member.</Banner>;
  if (!cluster) return null;
  const { level, findings, stillServes } = conditionOf(cluster);
  if (level === 'good') return null;
  const more = findings.length > 1 ? `All ${findings.length} findings` : 'What to do';
  return (
    <Banner level={level} title={`${capital(findings[0].what)}.`}>
      {stillServes}
      {lacksLeader(cluster) && 'What this page shows may be old.'} <Link to={href('')}>{more}</Link>
    </Banner>
  );
}

function Banner({ level, title, children }: { level: Condition['level']; title: string; children: ComponentChildren }) {
  return (
    <aside class={`trouble ${level}`} aria-label="State of the cluster">
      <p role="status"><b>{title}</b> {children}</p>
    </aside>
  );
}

const noLeader = 'RAFT NO LEADER';

/** Why `/health` fails; empty if it does not. */
async function readHealth(signal: AbortSignal): Promise<string> {
  const ask = async (query: string): Promise<string> => {
    const response = await fetchFromMember('/health' + query, { signal: AbortSignal.any([signal, AbortSignal.timeout(10_000)]) });
    return response.ok ? '' : (await response.json()).reason;
  };
  const reason = await ask('');
  // It names only one reason, and an alarm would hide a lost quorum.
  return reason.startsWith('ALARM ') && (await ask('?exclude=NOSPACE&exclude=CORRUPT')) === noLeader ? noLeader : reason;
}

/** Before a login, the page knows only what `/health` tells everybody. */
function PublicHealth({ isStarting }: { isStarting: boolean }) {
  const { found: reason, problem } = useReading(readHealth, 2000);
  if (problem) return <Banner level="error" title={silent}>Open the console of another member.</Banner>;
  if (reason === noLeader) {
    return (
      <Banner level="outage" title="This member has no leader: the quorum is lost, or the member is cut off.">
        Writes and logins fail here until most members run and reach each other. <code>etcdctl doctor</code> says more.
      </Banner>
    );
  }
  if (isStarting) return <Banner level="warning" title="This member is starting.">It has not caught up with its cluster yet.</Banner>;
  if (!reason) return null;
  const title = reason.startsWith('ALARM ') ? `The cluster has the alarm ${reason.slice('ALARM '.length)}.` : 'This member cannot read.';
  return <Banner level="error" title={title}>/health says: {reason}</Banner>;
}
