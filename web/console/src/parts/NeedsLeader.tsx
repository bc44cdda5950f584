import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import type { Cluster } from '../cluster';
import { hasNoQuorum } from '../condition';

/** Around what the API answers only with a leader. Without one, its calls would wait and then time out. */
export function NeedsLeader({ cluster, what, children }: { cluster: Cluster | null; what: string; children: ComponentChildren }) {
  const isLost = cluster !== null && hasNoQuorum(cluster);
  // What was shown stays, because it may have a draft or the outcome of a change.
  const wasShown = useRef(false);
  wasShown.current ||= cluster !== null && !isLost;
  return (
    <>
      {isLost && (
        <p class="notice">{what} cannot be read while the cluster has no leader.{wasShown.current && ' What is shown may be old.'}</p>
      )}
      {(!isLost || wasShown.current) && children}
    </>
  );
}
