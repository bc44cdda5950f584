import type { Access } from '../access';
import { data } from '../api';
import { Expiry } from '../parts/Expiry';
import { Problem } from '../parts/Problem';
import { Table } from '../parts/Table';
import { useReading } from '../reading';

/** src/services/Etcd.Doctor/Reading/RootMetrics.cs writes it. */
interface Report {
  certificates: { name: string; key: string; address: string; not_after: string }[];
  gaps: { member: string; reason: string }[];
}

interface Client {
  name: string;
  keys: string[];
}

/** The keys that the cluster has certified for each client (docs/formats/certificates.md#the-list). */
function clientsOf(access: Access): Client[] {
  const entries = (access.roles.get('etcd:certificates') ?? []).map((permission) => atob(permission.key ?? '').split('='));
  return access.users.flatMap(({ name, roles }) =>
    roles
      .filter((role) => role.startsWith(`client:${name}:`))
      .map((role) => ({ name, keys: entries.filter(([owner]) => owner === `v1/${role}`).flatMap(([, keys]) => keys.split('+')) }))
  );
}

function rowsOf(clients: Client[], { certificates }: Report) {
  return clients.flatMap(({ name, keys }) => {
    const own = certificates.filter((seen) => seen.name === name);
    // A client without a listed key may use any key that the CA has certified.
    const accepted = keys.length > 0 ? keys.filter((key) => key !== 'none') : own.map((seen) => seen.key);
    return (accepted.length > 0 ? accepted : ['']).map((key) => ({ name, key, seen: own.find((one) => one.key === key) }));
  });
}

/** The clients of `etcdctl client add`, with a row for each key. Only root sees them. */
export function ClientCertificates({ access, now }: { access: Access; now: number }) {
  const clients = access.isPartial ? [] : clientsOf(access);
  return clients.length > 0 ? <CertificateTable clients={clients} now={now} /> : null;
}

function CertificateTable({ clients, now }: { clients: Client[]; now: number }) {
  const { found, problem } = useReading((signal) => data<Report>('clients', signal));
  if (!found) return <Problem text={problem} />;
  return (
    <section aria-labelledby="clients">
      <h2 id="clients">Certificates of clients</h2>
      <Table columns={['Client', 'Ends', 'Used from', 'Key']}>
        {rowsOf(clients, found).map(({ name, key, seen }) => (
          <tr key={name + key}>
            <td>{name}</td>
            {seen ? <Expiry until={Date.parse(seen.not_after.replace(' ', 'T'))} now={now} /> : <td class="faint">unknown</td>}
            <td>{seen?.address || <span class="faint">not seen since the members started</span>}</td>
            <td>{key ? <code>{key}</code> : 'none listed'}</td>
          </tr>
        ))}
      </Table>
      {found.gaps.map(({ member, reason }) => (
        <p key={member} class="faint">
          No report from {member}: {reason}.
        </p>
      ))}
    </section>
  );
}
