import { useEffect, useRef, useState } from 'preact/hooks';
import { useEvents } from '../events';
import { type Line, Ring } from '../parts/Ring';
import { Link, href } from '../router';

/** src/services/Etcd.Console/Live/RaftLook.cs writes it. */
interface Member {
  id: string;
  name: string;
  learner: boolean;
  /** This and what follows is missing if the member does not answer. */
  role?: 'Leader' | 'Follower' | 'Candidate' | 'PreCandidate';
  term?: number;
  vote?: string;
  committed?: number;
  applied?: number;
  /** What the leader knows of its disk. */
  stored?: number;
  /** The last entry that the leader has appended to its own log, or sent to this member. */
  appended?: number;
  sending?: 'Replicate' | 'Probe' | 'Snapshot';
}

interface State {
  leader: string;
  term: number;
  members: Member[];
}

const columns = 24;

export function Raft() {
  const { data, state } = useEvents<State>('events/raft');
  if (!data) {
    return (
      <p class="empty" role="status">
        {state === 'lost' ? 'This member does not answer.' : 'Asking the members…'}
      </p>
    );
  }
  const leader = data.members.find((member) => member.id === data.leader);
  return (
    <div class={state === 'live' ? '' : 'stale'}>
      <div class="heading">
        <h1>Raft</h1>
        <p role="status">
          {state !== 'live' ? 'This member no longer answers.' : leader ? <><b>{leader.name}</b> leads in term {data.term}</> : <b class="none">No leader, term {data.term}</b>}
        </p>
      </div>
      <div class="raft">
        <figure class="card">
          <Ring
            label={leader ? `${leader.name} leads ${data.members.length} members` : 'No member leads'}
            nodes={data.members.map((member) => ({ id: member.id, name: member.name, role: member.role ?? 'down', term: member.term ?? 0 }))}
            lines={linesOf(data)}
          />
          <figcaption class="legend">
            {leader ? (
              <>
                <span class="line entries" /> entries, heartbeats <span class="line catching-up" /> catching up
              </>
            ) : (
              <>
                <span class="line vote" /> has voted for
              </>
            )}
          </figcaption>
        </figure>
        <History state={data} />
      </div>
      <Log members={data.members} leader={leader} />
      <p class="faint explain">
        The leader puts each write at the end of its log and sends it to the others. When most members have it <b>stored</b> on their disks it is <b>committed</b>: it cannot be lost any more. Then each
        member <b>applies</b> it, and its clients can read it. Without heartbeats from a leader, a member asks the others to vote for it in a new term.{' '}
        <Link to={href('learn')}>Try it in slow motion.</Link>
      </p>
    </div>
  );
}

function linesOf({ leader, members }: State): Line[] {
  if (leader !== '0') {
    return members
      .filter((member) => member.id !== leader && member.role)
      .map((member) => ({ from: leader, to: member.id, kind: member.sending === 'Replicate' ? 'entries' : 'catching-up' }));
  }
  const latest = Math.max(...members.map((member) => member.term ?? 0));
  return members.filter((member) => member.term === latest && member.vote && member.vote !== '0' && member.vote !== member.id).map((member) => ({ from: member.id, to: member.vote!, kind: 'vote' }));
}

/** The latest entries on each member. */
function Log({ members, leader }: { members: Member[]; leader?: Member }) {
  const last = Math.max(...(leader ? [leader] : members).map((member) => Math.max(member.appended ?? 0, member.stored ?? 0, member.committed ?? 0)));
  const head = Math.max(columns, last);
  const first = head - columns + 1;
  const previous = useRef({ last, at: performance.now(), rate: 0 });
  const now = performance.now();
  if (now - previous.current.at > 1000) previous.current = { last, at: now, rate: (Math.max(0, last - previous.current.last) * 1000) / (now - previous.current.at) };
  return (
    <section aria-labelledby="log">
      <h2 id="log">
        Log <small>{Math.round(previous.current.rate).toLocaleString('en')} new entries a second</small>
      </h2>
      <div class="card scroll" tabIndex={0}>
        <table class="log">
          <thead>
            <tr>
              <th scope="col">Member</th>
              <td colSpan={columns}>
                <span>entry {first.toLocaleString('en')}</span>
                <span>entry {head.toLocaleString('en')}</span>
              </td>
              <th scope="col" class="number">Committed<br />index</th>
              <th scope="col" class="number">Applied<br />index</th>
            </tr>
          </thead>
          <tbody>
            {members.map((member) => (
              <tr key={member.id} class={member.role ? '' : 'down'}>
                <th scope="row">{member.name}</th>
                {Array.from({ length: columns }, (_, at) => (
                  <td key={at} class={`cell ${stateOf(member, first + at)}`} />
                ))}
                <td class="number">{member.committed?.toLocaleString('en') ?? '–'}</td>
                <td class="number">{member.applied?.toLocaleString('en') ?? '–'}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="legend">
        <i class="cell appended" /> appended <i class="cell stored" /> stored on disk <i class="cell committed" /> committed <i class="cell applied" /> applied
      </p>
    </section>
  );
}

function stateOf(member: Member, index: number): string {
  if (index <= (member.applied ?? 0)) return 'applied';
  if (index <= (member.committed ?? 0)) return 'committed';
  if (index <= (member.stored ?? 0)) return 'stored';
  return member.role && index <= (member.appended ?? 0) ? 'appended' : '';
}

interface Happening {
  number: number;
  time: string;
  text: string;
}

/** What has changed from look to look, in words. */
function History({ state }: { state: State }) {
  const before = useRef<State | null>(null);
  const count = useRef(0);
  const [happenings, setHappenings] = useState<Happening[]>([]);
  useEffect(() => {
    const texts = before.current ? changes(before.current, state) : [];
    before.current = state;
    if (texts.length === 0) return;
    const time = new Date().toLocaleTimeString([], { hour12: false });
    setHappenings((all) => [...texts.map((text) => ({ number: count.current++, time, text })).reverse(), ...all].slice(0, 12));
  }, [state]);
  return (
    <section class="happenings" aria-labelledby="happenings">
      <h2 id="happenings">What happens</h2>
      {happenings.length === 0 && <p class="faint">Nothing has changed since you opened this page. {state.leader !== '0' && 'If the leader stops, the election appears here.'}</p>}
      <ol aria-live="polite">
        {happenings.map((one) => (
          <li key={one.number}>
            <time>{one.time}</time> {one.text}
          </li>
        ))}
      </ol>
    </section>
  );
}

function changes(before: State, after: State): string[] {
  const texts: string[] = [];
  const name = (id: string) => after.members.find((member) => member.id === id)?.name ?? id;
  const old = new Map(before.members.map((member) => [member.id, member]));
  for (const member of after.members) {
    const was = old.get(member.id);
    if (!was) texts.push(`${member.name} was added to the cluster`);
    else if (was.role && !member.role) texts.push(`${member.name} does not answer any more`);
    else if (!was.role && member.role) texts.push(`${member.name} answers again`);
    else if (member.role === 'PreCandidate' && was.role !== member.role) texts.push(`${member.name} hears no leader, and asks whether it would be elected`);
    else if (member.role === 'Candidate' && was.role !== member.role) texts.push(`${member.name} asks for votes in term ${member.term}`);
    else if (member.term !== was.term && member.vote && member.vote !== '0' && member.vote !== member.id) texts.push(`${member.name} votes for ${name(member.vote)} in term ${member.term}`);
  }
  for (const member of before.members) if (!after.members.some((one) => one.id === member.id)) texts.push(`${member.name} was removed from the cluster`);
  if (after.leader !== before.leader || after.term !== before.term) {
    texts.push(after.leader !== '0' && after.leader ? `${name(after.leader)} leads in term ${after.term}` : 'There is no leader');
  }
  return texts;
}
