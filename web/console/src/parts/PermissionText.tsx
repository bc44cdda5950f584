import type { Permission } from '../access';
import { KeyRange } from './KeyRange';

const verbs = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' };

export function PermissionText({ of }: { of: Permission }) {
  return <>{verbs[of.permType ?? 'READ']} <KeyRange from={of.key} end={of.range_end} /></>;
}
