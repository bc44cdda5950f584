/** Changes of users and roles: the call, the command that does the same, and what the user should know first. */
import type { Access, Permission } from './access';
import { session } from './api';
import { etcdctl, fromBase64, fromText, prefixEnd } from './bytes';
import { counted } from './words';

export interface Edit {
  /** For the button that confirms it. */
  title: string;
  path: string;
  request: object;
  command: string;
  warning?: string;
}

const command = (words: string, names: string[], flags = '') => etcdctl(words, names.map(fromText), flags);

const isSelf = (access: Access, user: string) => access.isOn && user === session.user;

export const addUser = (name: string, password: string | null): Edit => ({
  title: 'Add the user',
  path: 'auth/user/add',
  request: password === null ? { name, options: { no_password: true } } : { name, password },
  command: command('user add', [name], password === null ? '--no-password' : ''),
});

export const deleteUser = (access: Access, name: string): Edit => ({
  title: 'Delete the user',
  path: 'auth/user/delete',
  request: { name },
  command: command('user delete', [name]),
  warning: isSelf(access, name)
    ? 'This locks you out: it is the user that you are logged in as.'
    : `Programs that log in as ${name} will be rejected.`,
});

export const changePassword = (access: Access, name: string, password: string): Edit => ({
  title: 'Change the password',
  path: 'auth/user/changepw',
  request: { name, password },
  command: command('user passwd', [name]),
  warning: isSelf(access, name)
    ? 'This ends your login. Without the new password you are locked out.'
    : `Programs that log in as ${name} will need the new password.`,
});

export const grantRole = (user: string, role: string): Edit => ({
  title: 'Grant the role',
  path: 'auth/user/grant',
  request: { user, role },
  command: command('user grant-role', [user, role]),
  warning: role === 'root' ? `${user} will be able to do everything.` : undefined,
});

export const revokeRole = (access: Access, name: string, role: string): Edit => ({
  title: 'Revoke the role',
  path: 'auth/user/revoke',
  request: { name, role },
  command: command('user revoke-role', [name, role]),
  warning: role === 'root' && isSelf(access, name) ? 'This locks you out of users and roles: only another root can undo it.' : undefined,
});

export const addRole = (name: string): Edit => ({
  title: 'Add the role',
  path: 'auth/role/add',
  request: { name },
  command: command('role add', [name]),
});

export function deleteRole(access: Access, role: string): Edit {
  const holders = access.users.filter((user) => user.roles.includes(role)).length;
  return {
    title: 'Delete the role',
    path: 'auth/role/delete',
    request: { role },
    command: command('role delete', [role]),
    warning: holders > 0 ? `${counted(holders, 'user')} will lose its permissions.` : undefined,
  };
}

function permissionCommand(words: string, before: string[], permission: Permission): string {
  const [key, end] = [fromBase64(permission.key), fromBase64(permission.range_end)];
  const names = before.map(fromText);
  if (end === '') return etcdctl(words, [...names, key]);
  if (end === '\0') return etcdctl(words, [...names, key === '\0' ? '' : key], '--from-key');
  return end === prefixEnd(key) ? etcdctl(words, [...names, key], '--prefix') : etcdctl(words, [...names, key, end]);
}

export const grantPermission = (role: string, perm: Permission): Edit => ({
  title: 'Grant the permission',
  path: 'auth/role/grant',
  request: { name: role, perm },
  command: permissionCommand('role grant-permission', [role, (perm.permType ?? 'READ').toLowerCase()], perm),
  warning: fromBase64(perm.key) === '\0' && fromBase64(perm.range_end) === '\0' ? 'This permission covers all keys.' : undefined,
});

export const revokePermission = (role: string, permission: Permission): Edit => ({
  title: 'Revoke the permission',
  path: 'auth/role/revoke',
  request: { role, key: permission.key, range_end: permission.range_end },
  command: permissionCommand('role revoke-permission', [role], permission),
});
