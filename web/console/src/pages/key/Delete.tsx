import { useState } from 'preact/hooks';
import { failureOf } from '../../api';
import { etcdctl } from '../../bytes';
import { type KeyValue, type Stored, remove } from '../../keys';
import { Command } from '../../parts/Command';
import { Problem } from '../../parts/Problem';
import { Sure } from '../../parts/Sure';

interface Props {
  /** The key as the page showed it when the user asked. */
  seen: KeyValue;
  onDone: (stored: Stored, report: string, isFailure?: boolean) => void;
  onBack: () => void;
}

export function Delete({ seen, onDone, onBack }: Props) {
  const [failure, setFailure] = useState('');
  const write = async () => {
    setFailure('');
    try {
      const outcome = await remove(seen);
      if (outcome.isMade) onDone(outcome, 'Deleted the key.');
      else if (!outcome.kv) onDone(outcome, 'The key was deleted already.');
      else onDone(outcome, 'Nothing was deleted, because the key has changed since it was read. This is its new value.', true);
    } catch (error) {
      setFailure(failureOf(error));
    }
  };
  return (
    <Sure title="Delete it" wayBack="Keep it" onSure={write} onBack={onBack}>
      <div class="question-body">
        <Command text={etcdctl('del', [seen.key])} />
        <Problem text={failure} />
      </div>
    </Sure>
  );
}
