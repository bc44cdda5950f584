import type { Cluster } from '../cluster';
import { Expiry } from '../parts/Expiry';
import { NeedsLeader } from '../parts/NeedsLeader';
import { Table } from '../parts/Table';
import { SecurityCheck } from './SecurityCheck';
import { UsersAndRoles } from './UsersAndRoles';

export function Security({ cluster, query }: { cluster: Cluster | null; query: URLSearchParams }) {
  return (
    <>
      <div class="heading">
        <h1>Security</h1>
      </div>
      <SecurityCheck />
      <NeedsLeader cluster={cluster} what="Users and roles">
        <UsersAndRoles query={query} now={cluster?.at} />
      </NeedsLeader>
      {cluster && <Certificates cluster={cluster} />}
    </>
  );
}

const uses: Record<string, string> = {
  'client own': 'member, for clients',
  'peer own': 'member, for other members',
  'client ca': 'CA, trusted at the client port',
  'peer ca': 'CA, trusted at the peer port',
  'client caller': 'caller',
  'peer caller': 'calling member',
};

function Certificates({ cluster }: { cluster: Cluster }) {
  // One row for a certificate that several members know.
  const known = new Map<string, { use: string; subject: string; until: number; members: string[] }>();
  for (const member of cluster.members) {
    for (const certificate of member.certificates) {
      const key = JSON.stringify(certificate);
      known.set(key, { ...certificate, members: [...(known.get(key)?.members ?? []), member.name] });
    }
  }
  // Members call each other, too; their certificates are listed as their own.
  const owned = new Set([...known.values()].filter((one) => one.use.endsWith(' own')).map((one) => one.subject + one.until));
  const rows = [...known.values()]
    .filter((one) => !one.use.endsWith(' caller') || !owned.has(one.subject + one.until))
    .sort((left, right) => left.until - right.until || left.subject.localeCompare(right.subject));
  return (
    <section aria-labelledby="certificates">
      <h2 id="certificates">Certificates</h2>
      {rows.length === 0 ? (
        <p class="faint">No member reports a certificate. The cluster runs without TLS, or on a version that does not list its certificates.</p>
      ) : (
        <Table columns={['Ends', 'Name', 'Kind', 'Reported by']}>
          {rows.map(({ members, use, subject, until }) => (
            <tr key={use + subject + until}>
              <Expiry until={until} now={cluster.at} />
              <td>{subject}</td>
              <td>{uses[use] ?? use}</td>
              <td>{members.join(', ')}</td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  );
}
