import { useState } from 'preact/hooks';
import { failureOf } from '../../api';
import { etcdctl } from '../../bytes';
import { type KeyValue, type Stored, restore } from '../../keys';
import { leaseHex, readLease } from '../../leases';
import { Command } from '../../parts/Command';
import { Problem } from '../../parts/Problem';
import { Sure } from '../../parts/Sure';
import { useReading } from '../../reading';
import { Difference } from './Value';

interface Props {
  version: KeyValue;
  /** The key as the page showed it when the user asked. */
  seen: KeyValue | null;
  onDone: (stored: Stored, report: string, isFailure?: boolean) => void;
  onBack: () => void;
}

/** The question before an old version is written as a new one. */
export function Restore({ version, seen, onDone, onBack }: Props) {
  const isAlive = async (signal: AbortSignal) => version.lease !== '' && (await readLease(version.lease, false, signal)).granted > 0;
  const { found: hasLease, problem, again } = useReading(isAlive);
  const [failure, setFailure] = useState('');
  if (hasLease === undefined) {
    return (
      <div class="sure">
        <Problem text={problem && `The lease of this version could not be read: ${problem}.`} />
        <button type="button" onClick={onBack}>Leave it</button>
      </div>
    );
  }
  const lease = hasLease ? version.lease : '';
  const hasEnded = version.lease !== lease;
  const write = async () => {
    setFailure('');
    try {
      const outcome = await restore({ ...version, lease }, seen);
      const isThere = outcome.kv?.value === version.value && outcome.kv.lease === lease;
      if (outcome.isMade) onDone(outcome, `Restored the value of revision ${version.modified}.`);
      else if (isThere) onDone(outcome, `The key has the value of revision ${version.modified} already.`);
      else onDone(outcome, 'Nothing was restored, because the key has changed since its history was read. This is its new state.', true);
    } catch (error) {
      const hasJustEnded = /lease not found/.test((error as Error).message);
      setFailure(hasJustEnded ? 'Nothing was restored, because the lease has just ended.' : failureOf(error));
      again();
    }
  };
  return (
    <Sure title={hasEnded ? 'Restore it without its lease' : 'Restore it'} wayBack="Leave it" onSure={write} onBack={onBack}>
      <div class="question-body">
        {seen && <Difference from={seen.value} to={version.value} fromTitle="the current value" toTitle={`revision ${version.modified}`} />}
        {hasEnded && (
          <p class="notice">The lease {leaseHex(version.lease)} of this version has ended. Without it, the key will never expire.</p>
        )}
        {hasLease && <p>The key gets the lease {leaseHex(lease)} again, and is deleted when that ends.</p>}
        {seen?.lease && seen.lease !== lease && <p class="notice">The key will no longer have its present lease {leaseHex(seen.lease)}.</p>}
        <Command text={etcdctl('put', [version.key, version.value], lease && `--lease=${leaseHex(lease)}`)} />
        <Problem text={failure} />
      </div>
    </Sure>
  );
}
