import { type Access, type Permission, readAccess } from '../access';
import { type Bytes, fromBase64, fromText, showName } from '../bytes';
import { useChanges } from '../parts/Changes';
import { PermissionText } from '../parts/PermissionText';
import { Problem } from '../parts/Problem';
import { Table } from '../parts/Table';
import { useReading } from '../reading';
import { go, href } from '../router';
import { capital } from '../words';
import { AccessEditor } from './access/AccessEditor';
import { type Subject, setSubject, useSubject } from './access/typed';
import { ClientCertificates } from './ClientCertificates';

interface TableProps {
  access: Access;
  /** Not set if nothing may be changed. */
  onEdit?: (subject: Subject) => void;
}

export function UsersAndRoles({ query, now }: { query: URLSearchParams; now?: number }) {
  const { found: access, problem, again } = useReading(readAccess);
  const subject = useSubject();
  const mayChange = useChanges();
  if (!access) return problem ? <Problem text={problem} /> : <p class="empty">Reading…</p>;
  const onEdit = mayChange && !access.isPartial ? setSubject : undefined;
  return (
    <>
      <Problem text={problem && `${capital(problem)}. These users and roles may be old.`} />
      {access.users.length > 0 && (
        <Question access={access} user={query.get('user') ?? access.users[0].name} path={query.get('key') ?? ''} />
      )}
      {(access.users.length > 0 || onEdit) && <Users access={access} onEdit={onEdit} />}
      {(access.roles.size > 0 || onEdit) && <Roles access={access} onEdit={onEdit} />}
      {now && <ClientCertificates access={access} now={now} />}
      {subject && onEdit && <AccessEditor access={access} subject={subject} onChange={again} />}
    </>
  );
}

function Users({ access, onEdit }: TableProps) {
  return (
    <section aria-labelledby="users">
      <h2 id="users">{access.isPartial ? 'You' : 'Users'}</h2>
      <Table columns={['User', 'Roles', 'May', ...(onEdit ? ['Change'] : [])]}>
        {access.users.map(({ name, roles }) => (
          <tr key={name}>
            <th scope="row">{showName(name)}</th>
            <td>{roles.map(showName).join(', ') || <span class="faint">none</span>}</td>
            <td><Rights access={access} roles={roles} /></td>
            {onEdit && <td><EditButton subject={{ kind: 'user', name }} onEdit={onEdit} /></td>}
          </tr>
        ))}
      </Table>
      {onEdit && <button type="button" class="add" onClick={() => onEdit({ kind: 'user' })}>New user…</button>}
    </section>
  );
}

function Roles({ access, onEdit }: TableProps) {
  const holdersOf = (role: string) => access.users.filter((user) => user.roles.includes(role)).map((user) => showName(user.name));
  return (
    <section aria-labelledby="roles">
      <h2 id="roles">{access.isPartial ? 'Your roles' : 'Roles'}</h2>
      <Table columns={['Role', 'Users', 'May', ...(onEdit ? ['Change'] : [])]}>
        {[...access.roles.keys()].map((name) => (
          <tr key={name}>
            <th scope="row">{showName(name)}</th>
            <td>{holdersOf(name).join(', ') || <span class="faint">none</span>}</td>
            <td>{name === 'etcd:certificates' ? 'stores the list of certified keys' : <Rights access={access} roles={[name]} />}</td>
            {onEdit && <td>{name === 'root' ? 'built in' : <EditButton subject={{ kind: 'role', name }} onEdit={onEdit} />}</td>}
          </tr>
        ))}
      </Table>
      {onEdit && <button type="button" class="add" onClick={() => onEdit({ kind: 'role' })}>New role…</button>}
    </section>
  );
}

function EditButton({ subject, onEdit }: { subject: Subject; onEdit: (subject: Subject) => void }) {
  return <button type="button" aria-label={`Edit the ${subject.kind} ${showName(subject.name ?? '')}`} onClick={() => onEdit(subject)}>Edit…</button>;
}

function Rights({ access, roles }: { access: Access; roles: string[] }) {
  if (roles.includes('root')) return <>do everything</>;
  const permissions = roles.flatMap((role) => access.roles.get(role) ?? []);
  return <ul>{permissions.map((permission, at) => <li key={at}><PermissionText of={permission} /></li>)}</ul>;
}

function contains(permission: Permission, key: Bytes): boolean {
  const [from, end] = [fromBase64(permission.key), fromBase64(permission.range_end)];
  return end === '' ? key === from : key >= from && (end === '\0' || key < end);
}

/** "What may ann do with /x?" */
function Question({ access, user, path }: { access: Access; user: string; path: string }) {
  const roles = access.users.find((one) => one.name === user)?.roles ?? [];
  const key = fromText(path);
  const reasons = roles.flatMap((role) =>
    (access.roles.get(role) ?? []).filter((permission) => contains(permission, key)).map((permission) => ({ role, permission }))
  );
  const isRoot = roles.includes('root');
  const may = (kind: 'READ' | 'WRITE') =>
    isRoot || reasons.some(({ permission }) => (permission.permType ?? 'READ') === kind || permission.permType === 'READWRITE');
  const ask = (change: { user?: string; key?: string }) => go(href('security', { user, key: path, ...change }), true);
  return (
    <form class="card question" onSubmit={(event) => event.preventDefault()}>
      What may
      <select value={user} onChange={(event) => ask({ user: event.currentTarget.value })} aria-label="User">
        {access.users.map((one) => (
          <option key={one.name} value={one.name}>{showName(one.name)}</option>
        ))}
      </select>
      do with
      <input
        value={path}
        onInput={(event) => ask({ key: event.currentTarget.value })}
        aria-label="Key"
        placeholder="/a/key"
        spellcheck={false}
        autocapitalize="off"
      />?
      {path && (
        <output>
          <Answer isYes={may('READ')} what="read it" /> · <Answer isYes={may('WRITE')} what="write it" />{' '}
          <span class="faint">
            {isRoot
              ? 'with the role root'
              : reasons.length ? `with the role ${[...new Set(reasons.map((reason) => showName(reason.role)))].join(', ')}`
              : 'no role mentions this key'}
            {!access.isOn && ', once authentication is on'}
          </span>
        </output>
      )}
    </form>
  );
}

const Answer = ({ isYes, what }: { isYes: boolean; what: string }) =>
  <span class={isYes ? 'yes' : 'no'}>{isYes ? `✓ ${what}` : `✗ not ${what}`}</span>;
