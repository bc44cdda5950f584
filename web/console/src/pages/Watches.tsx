import { data } from '../api';
import { type Cluster, pageOf } from '../cluster';
import { KeyRange } from '../parts/KeyRange';
import { Table } from '../parts/Table';
import { useReading } from '../reading';
import { capital } from '../words';

/** src/services/Etcd.Console/Live/WatchList.cs writes it. */
interface WatchList {
  /** False: only those of this user. */
  all: boolean;
  count: number;
  watches: { address: string; user: string; program: string; key: string; end: string; behind: number; compacted: boolean }[];
}

export function Watches({ cluster }: { cluster: Cluster | null }) {
  const { found, problem } = useReading((signal) => data<WatchList>('watches', signal), 2000);
  return (
    <section aria-labelledby="watches">
      <h2 id="watches">
        {found?.all === false ? 'Your watches' : 'Watches'} on this member{' '}
        {found && <small>{found.count.toLocaleString('en')} in all{found.count > found.watches.length && `, ${found.watches.length} shown`}</small>}
      </h2>
      {problem && <p class="problem">{found ? `${capital(problem)}. These watches may be old.` : problem}</p>}
      {found && found.count > 0 && (
        <Table columns={['Client', 'Watches', 'Behind']}>
          {found.watches.map((watch, at) => (
            <tr key={at}>
              <th scope="row">
                {[watch.user, watch.address].filter(Boolean).join(' at ') || 'local'}
                <small>{watch.program.split(' (')[0]}</small>
              </th>
              <td>
                <KeyRange from={watch.key} end={watch.end} />
              </td>
              <td class={watch.compacted ? 'over' : watch.behind ? 'soon' : ''}>
                {watch.compacted ? 'ended by a compaction' : watch.behind ? `${watch.behind.toLocaleString('en')} revision${watch.behind > 1 ? 's' : ''}` : 'up to date'}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {cluster && cluster.members.length > 1 && (
        <>
          <h2>Watches on each member</h2>
          <Table columns={['Member', 'Watches', 'Lagging']}>
            {cluster.members.map((member) => (
              <tr key={member.id} class={member.role}>
                <th scope="row">{member.id !== cluster.asked && member.role !== 'down' ? <a href={pageOf(member, 'leases')}>{member.name || member.id}</a> : member.name}</th>
                <td>{member.role === 'down' ? '–' : member.watchers}</td>
                <td>{member.role === 'down' ? '–' : member.lagging}</td>
              </tr>
            ))}
          </Table>
        </>
      )}
    </section>
  );
}
