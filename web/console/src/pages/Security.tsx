import { call, session } from '../api';
import { type Bytes, fromBase64, fromText } from '../bytes';
import type { Cluster } from '../cluster';
import { KeyRange } from '../parts/KeyRange';
import { NeedsLeader } from '../parts/NeedsLeader';
import { Table } from '../parts/Table';
import { useReading } from '../reading';
import { go, href } from '../router';
import { SecurityCheck } from './SecurityCheck';

interface Permission {
  permType?: 'WRITE' | 'READWRITE';
  key?: string;
  range_end?: string;
}

interface Access {
  isOn: boolean;
  users: { name: string; roles: string[] }[];
  roles: Map<string, Permission[]>;
  /** The user may see only itself. */
  isPartial: boolean;
}

async function read(): Promise<Access> {
  const { enabled = false } = await call<{ enabled?: boolean }>('auth/status', {});
  let names: string[];
  let isPartial = false;
  try {
    names = (await call<{ users?: string[] }>('auth/user/list', {})).users ?? [];
  } catch (error) {
    if (!session.user) throw error;
    [names, isPartial] = [[session.user], true];
  }
  const users = await Promise.all(names.map(async (name) => ({ name, roles: (await call<{ roles?: string[] }>('auth/user/get', { name })).roles ?? [] })));
  const roleNames = isPartial ? users[0].roles : ((await call<{ roles?: string[] }>('auth/role/list', {})).roles ?? []);
  const roles = await Promise.all(roleNames.map(async (role): Promise<[string, Permission[]]> => [role, (await call<{ perm?: Permission[] }>('auth/role/get', { role })).perm ?? []]));
  return { isOn: enabled, users, roles: new Map(roles), isPartial };
}

export function Security({ cluster, query }: { cluster: Cluster | null; query: URLSearchParams }) {
  return (
    <>
      <div class="heading">
        <h1>Security</h1>
      </div>
      <SecurityCheck />
      <NeedsLeader cluster={cluster} what="Users and roles">
        <UsersAndRoles query={query} />
      </NeedsLeader>
      {cluster && <Certificates cluster={cluster} />}
    </>
  );
}

function UsersAndRoles({ query }: { query: URLSearchParams }) {
  const { found: access, problem } = useReading(read);
  return (
    <>
      {!access && !problem && <p class="empty">Reading…</p>}
      {problem && <p class="problem">{problem}</p>}
      {access && access.users.length > 0 && (
        <>
          <Question access={access} user={query.get('user') ?? access.users[0].name} path={query.get('key') ?? ''} />
          <section aria-labelledby="users">
            <h2 id="users">{access.isPartial ? 'You' : 'Users'}</h2>
            <Table columns={['User', 'Roles', 'May']}>
              {access.users.map((user) => (
                <tr key={user.name}>
                  <th scope="row">{user.name}</th>
                  <td>{user.roles.join(', ') || <span class="faint">none</span>}</td>
                  <td>
                    <ul>
                      {user.roles.includes('root') ? (
                        <li>do everything</li>
                      ) : (
                        user.roles.flatMap((role) => (access.roles.get(role) ?? []).map((permission, at) => <li key={role + at}>{inWords(permission)}</li>))
                      )}
                    </ul>
                  </td>
                </tr>
              ))}
            </Table>
          </section>
        </>
      )}
      {access && access.roles.size > 0 && <Roles access={access} />}
    </>
  );
}

function Roles({ access }: { access: Access }) {
  return (
    <section aria-labelledby="roles">
      <h2 id="roles">{access.isPartial ? 'Your roles' : 'Roles'}</h2>
      <Table columns={['Role', 'Users', 'May']}>
        {[...access.roles].map(([role, permissions]) => (
          <tr key={role}>
            <th scope="row">{role}</th>
            <td>{access.users.filter((user) => user.roles.includes(role)).map((user) => user.name).join(', ') || <span class="faint">none</span>}</td>
            <td>{role === 'root' ? 'do everything' : <ul>{permissions.map((permission, at) => <li key={at}>{inWords(permission)}</li>)}</ul>}</td>
          </tr>
        ))}
      </Table>
    </section>
  );
}

const verbs = (permission: Permission): string => (permission.permType === 'READWRITE' ? 'read and write' : permission.permType === 'WRITE' ? 'write' : 'read');

const inWords = (permission: Permission) => <>{verbs(permission)} <KeyRange from={permission.key} end={permission.range_end} /></>;

function contains(permission: Permission, key: Bytes): boolean {
  const [from, end] = [fromBase64(permission.key), fromBase64(permission.range_end)];
  return end === '' ? key === from : key >= from && (end === '\0' || key < end);
}

/** "What may ann do with /x?" */
function Question({ access, user, path }: { access: Access; user: string; path: string }) {
  const roles = access.users.find((one) => one.name === user)?.roles ?? [];
  const key = fromText(path);
  const reasons = roles.flatMap((role) => (access.roles.get(role) ?? []).filter((permission) => contains(permission, key)).map((permission) => ({ role, permission })));
  const isRoot = roles.includes('root');
  const may = (kind: 'READ' | 'WRITE') => isRoot || reasons.some(({ permission }) => (permission.permType ?? 'READ') === kind || permission.permType === 'READWRITE');
  const ask = (change: { user?: string; key?: string }) => go(href('security', { user, key: path, ...change }), true);
  return (
    <form class="card question" onSubmit={(event) => event.preventDefault()}>
      What may
      <select value={user} onChange={(event) => ask({ user: event.currentTarget.value })} aria-label="User">
        {access.users.map((one) => (
          <option key={one.name} value={one.name}>{one.name}</option>
        ))}
      </select>
      do with
      <input value={path} onInput={(event) => ask({ key: event.currentTarget.value })} aria-label="Key" placeholder="/a/key" spellcheck={false} autocapitalize="off" />?
      {path && (
        <output>
          <Answer isYes={may('READ')} what="read it" /> · <Answer isYes={may('WRITE')} what="write it" />{' '}
          <span class="faint">
            {isRoot ? 'with the role root' : reasons.length ? `with the role ${[...new Set(reasons.map((reason) => reason.role))].join(', ')}` : 'no role mentions this key'}
            {!access.isOn && ', once authentication is on'}
          </span>
        </output>
      )}
    </form>
  );
}

const Answer = ({ isYes, what }: { isYes: boolean; what: string }) => <span class={isYes ? 'yes' : 'no'}>{isYes ? `✓ ${what}` : `✗ not ${what}`}</span>;

const uses: Record<string, string> = {
  'client own': 'member, for clients',
  'peer own': 'member, for other members',
  'client ca': 'CA of clients',
  'peer ca': 'CA of members',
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
          {rows.map(({ members, use, subject, until }) => {
            const days = Math.floor((until - cluster.at) / 86_400_000);
            return (
              <tr key={use + subject + until}>
                <td class={days < 0 ? 'over' : days < 30 ? 'soon' : ''}>
                  {new Date(until).toISOString().slice(0, 10)} ({days < 0 ? 'expired' : `in ${days} days`})
                </td>
                <td>{subject}</td>
                <td>{uses[use] ?? use}</td>
                <td>{members.join(', ')}</td>
              </tr>
            );
          })}
        </Table>
      )}
    </section>
  );
}
