import type { ComponentChildren } from 'preact';
import { call } from '../api';
import { shellWord, fromText } from '../bytes';
import { type Cluster, pageOf } from '../cluster';
import { Command } from '../parts/Command';
import { Table } from '../parts/Table';
import { useReading } from '../reading';
import { capital, localTime } from '../words';
import { Snapshot } from './Snapshot';

/** archivepb.ArchiveStatusResponse as the JSON gateway writes it: numbers are strings, and what is zero or empty is left out. */
interface Status {
  member: string;
  url?: string;
  timeline?: string;
  writer?: string;
  spans?: Span[];
  lag_ms?: string;
  bases?: string;
  last_base_time?: string;
  proof_interval_ms?: string;
  last_proof?: { time: string; member?: string; failure?: string; last_passed_time?: string };
  fenced?: boolean;
  forked?: boolean;
  ahead_revision?: string;
  problems?: { message: string; fix: string }[];
}

interface Span {
  from_time: string;
  from_revision: string;
  to_time: string;
  to_revision: string;
  follows_gap?: boolean;
}

/** In the reader's zone. */
const time = (milliseconds: string) => localTime(Number(milliseconds));

export function Backup({ cluster }: { cluster: Cluster | null }) {
  const { found, problem } = useReading((signal) => call<Status>('archive/status', {}, signal), 1000);
  const isDenied = /permission denied/.test(problem);
  return (
    <>
      <h1 class="hidden">Backup</h1>
      {problem && <p class="problem">{isDenied ? 'Only a user with the role root may see the backup.' : problem}</p>}
      {found && <div class={problem ? 'stale' : ''}>{found.url ? <Archive status={found} url={found.url} cluster={cluster} /> : <NoArchive />}</div>}
      {(found || problem) && !isDenied && <Snapshot />}
    </>
  );
}

function NoArchive() {
  return (
    <section class="card backup-off">
      <h2>This member does not archive</h2>
      <p>With one flag on every member, the cluster can be restored to any second of the last week. Give a folder or a bucket that exists:</p>
      <Command text="--archive-url=file:///var/backups/etcd" />
      <Command text="--archive-url=s3://bucket/prefix" />
      <Command text="--archive-url=azblob://container/prefix" />
      <Command text="--archive-url=gs://bucket/prefix" />
    </section>
  );
}

function Archive({ status, url, cluster }: { status: Status; url: string; cluster: Cluster | null }) {
  const newest = status.spans?.at(-1);
  const writer = cluster?.members.find((member) => member.name === status.writer && member.id !== cluster.asked);
  const word = shellWord(fromText(url));
  return (
    <>
      <Verdict status={status} />
      <dl class="tiles backup">
        <Fact title="Archive" detail={status.timeline && `timeline ${status.timeline}`}>{url}</Fact>
        <Fact title="Writer" detail={`lag ${(Number(status.lag_ms ?? 0) / 1000).toFixed(1)} s`}>
          {writer ? <a href={pageOf(writer, 'backup')}>{status.writer}</a> : (status.writer ?? 'none yet')}
        </Fact>
        <Fact title="Last base" detail={status.bases && `${status.bases} kept`}>{status.last_base_time ? time(status.last_base_time) : 'none yet'}</Fact>
        <Proof status={status} />
      </dl>
      {status.spans && <Spans spans={status.spans} />}
      {Number(status.timeline) > 1 && (
        <section aria-labelledby="earlier" class="backup-use">
          <h2 id="earlier">Earlier timelines</h2>
          <p>This page shows only timeline {status.timeline}. List the moments that can be restored from all of them:</p>
          <Command text={`etcdutl archive list ${word}`} />
        </section>
      )}
      {newest && (
        <section aria-labelledby="use" class="backup-use">
          <h2 id="use">Use it</h2>
          <p>To bring back one key, open it under Keys and restore a version. For many, this lists each change with the command that undoes it:</p>
          <Command text="etcdctl history --prefix /app/" />
          <p>Make a snapshot of the newest moment:</p>
          <Command text={`etcdutl archive export ${word} snapshot.db`} />
        </section>
      )}
    </>
  );
}

/** The verdict's heading, and the sentence below it. */
function summarize({ problems, spans, fenced, forked, ahead_revision: ahead }: Status): [string, string] {
  if (fenced) return ['This cluster is fenced', 'It serves only serializable reads, and neither takes writes nor archives.'];
  if (forked) return ['Two clusters are running', 'Clients of one do not see the writes to the other.'];
  if (ahead) return ['The backup is ahead of this member', `The archive reaches revision ${ahead}.`];
  const newest = spans?.at(-1);
  const reach = newest ? `The cluster can be restored up to ${time(newest.to_time)}, revision ${newest.to_revision}.` : 'Nothing can be restored until the first base is complete.';
  return [problems ? 'The backup is failing' : newest ? 'The backup works' : 'The backup is starting', reach];
}

function Verdict({ status }: { status: Status }) {
  const { problems, spans } = status;
  const [heading, reach] = summarize(status);
  return (
    <section class={`verdict ${problems ? 'error' : spans ? 'good' : 'warning'}`}>
      <h2 aria-live="polite">{heading}</h2>
      <p>{reach}</p>
      {problems && (
        <ul>
          {problems.map(({ message, fix }) => (
            <li key={message}>
              <p class="finding error">{capital(message)}</p>
              <p>Fix: {fix}</p>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function Fact({ title, detail, children }: { title: string; detail?: string; children: ComponentChildren }) {
  return (
    <div class="card tile">
      <dt>{title}</dt>
      <dd><strong>{children}</strong></dd>
      {detail && <dd>{detail}</dd>}
    </div>
  );
}

function Proof({ status: { last_proof: proof, proof_interval_ms: interval } }: { status: Status }) {
  if (!proof) return <Fact title="Last proof">{interval ? 'none yet' : 'switched off'}</Fact>;
  const before = proof.last_passed_time ? `last passed ${time(proof.last_passed_time)}` : 'none has passed';
  return (
    <Fact title="Last proof" detail={proof.failure ? before : `restored and compared by ${proof.member}`}>
      {proof.failure ? 'failed' : 'passed'} {time(proof.time)}
    </Fact>
  );
}

/** Newest first, with a row for each gap. */
function Spans({ spans }: { spans: Span[] }) {
  const rows = spans.flatMap((span, at) => [
    ...(span.follows_gap ? [<Row key={`gap ${at}`} isGap from={[spans[at - 1].to_time, spans[at - 1].to_revision]} to={[span.from_time, span.from_revision]} />] : []),
    <Row key={at} from={[span.from_time, span.from_revision]} to={[span.to_time, span.to_revision]} />,
  ]);
  return (
    <section aria-labelledby="spans">
      <h2 id="spans">History <small>times in {Intl.DateTimeFormat().resolvedOptions().timeZone}</small></h2>
      <Table columns={['Span', 'From', 'To']}>{rows.reverse()}</Table>
    </section>
  );
}

function Row({ from, to, isGap }: { from: [string, string]; to: [string, string]; isGap?: boolean }) {
  return (
    <tr class={isGap ? 'down' : ''}>
      <th scope="row">{isGap ? 'Gap' : 'Can be restored'}</th>
      {[from, to].map(([at, revision], column) => (
        <td key={column}>
          <span>{time(at)} <span class="faint">revision {revision}</span></span>
        </td>
      ))}
    </tr>
  );
}
