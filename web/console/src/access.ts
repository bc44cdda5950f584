/** Users, roles and their permissions. */
import { ApiError, call, session } from './api';

export interface Permission {
  permType?: 'WRITE' | 'READWRITE';
  key?: string;
  range_end?: string;
}

export interface Access {
  isOn: boolean;
  users: { name: string; roles: string[] }[];
  roles: Map<string, Permission[]>;
  /** The user may see only itself. */
  isPartial: boolean;
}

export async function readAccess(): Promise<Access> {
  const { enabled = false } = await call<{ enabled?: boolean }>('auth/status', {});
  let names: string[];
  let isPartial = false;
  try {
    names = (await call<{ users?: string[] }>('auth/user/list', {})).users ?? [];
  } catch (error) {
    if (!session.user || !(error instanceof ApiError && error.isDenied)) throw error;
    [names, isPartial] = [[session.user], true];
  }
  const users = await Promise.all(
    names.map(async (name) => ({ name, roles: (await call<{ roles?: string[] }>('auth/user/get', { name })).roles ?? [] }))
  );
  const roleNames = isPartial ? users[0].roles : ((await call<{ roles?: string[] }>('auth/role/list', {})).roles ?? []);
  // The role root need not exist, and has no permissions to read.
  const read = async (role: string) =>
    (role === 'root' ? [] : ((await call<{ perm?: Permission[] }>('auth/role/get', { role })).perm ?? []));
  const roles = await Promise.all(roleNames.map(async (role) => [role, await read(role)] as const));
  return { isOn: enabled, users, roles: new Map(roles), isPartial };
}
