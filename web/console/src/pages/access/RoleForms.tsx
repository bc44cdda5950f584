import type { Access, Permission } from '../../access';
import { addRole, deleteRole, grantPermission, revokePermission } from '../../accessEdits';
import { fromText, toBase64 } from '../../bytes';
import { PermissionText } from '../../parts/PermissionText';
import { rangeOf } from '../../prefix';
import { type Propose, withFields } from './EditDialog';
import { useField } from './typed';

export function NewRole({ propose, onAdded }: { propose: Propose; onAdded: (name: string) => void }) {
  const name = useField('name');
  return (
    <form onSubmit={withFields((field) => propose(addRole(field('name')), () => onAdded(field('name'))))}>
      <label>
        Name
        <input {...name} required autocomplete="off" autocapitalize="off" spellcheck={false} />
      </label>
      <div class="actions"><button class="main">Add…</button></div>
    </form>
  );
}

export function RoleForms({ access, name, propose, onDeleted }: { access: Access; name: string; propose: Propose; onDeleted: () => void }) {
  const [right, scope, path] = [useField('type'), useField('scope', 'prefix'), useField('key')];
  const permissions = access.roles.get(name) ?? [];
  const grant = withFields((field) => {
    const key = fromText(field('key'));
    const range = scope.value === 'key' ? { key: toBase64(key) } : rangeOf(key);
    propose(grantPermission(name, { permType: (field('type') || undefined) as Permission['permType'], ...range }));
  });
  return (
    <>
      <h3>Permissions</h3>
      <ul class="granted">
        {permissions.map((permission, at) => (
          <li key={at}>
            <span><PermissionText of={permission} /></span>
            <button type="button" onClick={() => propose(revokePermission(name, permission))}>Revoke…</button>
          </li>
        ))}
        {permissions.length === 0 && <li class="faint">none</li>}
      </ul>
      <h3>Another permission</h3>
      <form onSubmit={grant}>
        <div class="actions">
          <select {...right} aria-label="Right">
            <option value="">read</option>
            <option value="WRITE">write</option>
            <option value="READWRITE">read and write</option>
          </select>
          <select {...scope} aria-label="Which keys">
            <option value="prefix">keys that begin with</option>
            <option value="key">the key</option>
            <option value="all">all keys</option>
          </select>
        </div>
        {scope.value !== 'all' && (
          <input
            {...path}
            class="mono"
            aria-label="Key or prefix"
            placeholder="such as /app/"
            required
            autocapitalize="off"
            spellcheck={false}
          />
        )}
        <div class="actions">
          <button>Grant…</button>
          <button type="button" class="apart" onClick={() => propose(deleteRole(access, name), onDeleted)}>Delete the role…</button>
        </div>
      </form>
    </>
  );
}
