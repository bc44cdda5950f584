import { type Access, type Permission, readAccess } from '../access';
import { type Bytes, fromBase64, fromText } from '../bytes';
import { KeyRange } from '../parts/KeyRange';
import { Table } from '../parts/Table';
import { useReading } from '../reading';
import { go, href } from '../router';

export function UsersAndRoles({ query }: { query: URLSearchParams }) {
  const { found: access, problem } = useReading(readAccess);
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
