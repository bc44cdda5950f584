import type { Access } from '../../access';
import { addUser, changePassword, deleteUser, grantRole, revokeRole } from '../../accessEdits';
import { showName } from '../../bytes';
import { type Propose, withFields } from './EditDialog';
import { keepField, useField } from './typed';

export function NewUser({ propose, onAdded }: { propose: Propose; onAdded: (name: string) => void }) {
  const name = useField('name');
  const hasPassword = useField('login', 'password').value === 'password';
  const add = withFields((field) => propose(addUser(field('name'), hasPassword ? field('password') : null), () => onAdded(field('name'))));
  return (
    <form onSubmit={add}>
      <label>
        Name
        <input {...name} required autocomplete="off" autocapitalize="off" spellcheck={false} />
      </label>
      {hasPassword && <NewPassword />}
      <label class="switch">
        <input type="checkbox" checked={!hasPassword} onChange={() => keepField('login', hasPassword ? 'certificate' : 'password')} />
        no password: the user is named by a client certificate
      </label>
      <div class="actions"><button class="main">Add…</button></div>
    </form>
  );
}

export function UserForms({ access, name, propose, onDeleted }: { access: Access; name: string; propose: Propose; onDeleted: () => void }) {
  const roles = access.users.find((user) => user.name === name)?.roles ?? [];
  // The role root can be granted without having been added.
  const others = [...new Set([...access.roles.keys(), 'root'])].filter((role) => !roles.includes(role));
  // With authentication on, the API keeps the user root and its role.
  const isKept = access.isOn && name === 'root';
  return (
    <>
      <h3>Roles</h3>
      <ul class="granted">
        {roles.map((role) => (
          <li key={role}>
            {showName(role)}
            {!(isKept && role === 'root') && (
              <button type="button" aria-label={`Revoke ${role}`} onClick={() => propose(revokeRole(access, name, role))}>Revoke…</button>
            )}
          </li>
        ))}
        {roles.length === 0 && <li class="faint">none</li>}
      </ul>
      {others.length > 0 && (
        <form class="actions" onSubmit={withFields((field) => propose(grantRole(name, field('role'))))}>
          <select name="role" aria-label="Role to grant" required>
            <option value="">Choose a role</option>
            {others.map((role) => <option key={role} value={role}>{showName(role)}</option>)}
          </select>
          <button>Grant…</button>
        </form>
      )}
      <h3>Password</h3>
      <form onSubmit={withFields((field) => propose(changePassword(access, name, field('password'))))}>
        <NewPassword />
        <div class="actions">
          <button>Change the password…</button>
          {!isKept && (
            <button type="button" class="apart" onClick={() => propose(deleteUser(access, name), onDeleted)}>Delete the user…</button>
          )}
        </div>
      </form>
    </>
  );
}

/** Typed twice, because nobody can look it up afterwards. */
function NewPassword() {
  const compare = (event: Event) => {
    const [first, second] = (event.currentTarget as HTMLElement).querySelectorAll('input');
    second.setCustomValidity(first.value === second.value ? '' : 'The two passwords differ.');
  };
  return (
    <div class="pair" onInput={compare}>
      <label>
        New password
        <input name="password" type="password" required autocomplete="new-password" />
      </label>
      <label>
        Repeat it
        <input type="password" required autocomplete="new-password" />
      </label>
    </div>
  );
}
