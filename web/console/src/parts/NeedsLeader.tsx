import type { ComponentChildren } from 'preact';
import type { Cluster } from '../cluster';
import { hasNoQuorum } from '../condition';

/** Around what the API answers only with a leader. Without one, its calls would wait and then time out. */
export function NeedsLeader({ cluster, what, children }: { cluster: Cluster | null; what: string; children: ComponentChildren }) {
  if (!cluster || !hasNoQuorum(cluster)) return <>{children}</>;
  return <p class="notice">{what} cannot be read while the cluster has no leader.</p>;
}
