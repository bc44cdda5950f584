import { useState } from 'preact/hooks';
import { failureOf } from '../../api';
import { type Bytes, etcdctl, show } from '../../bytes';
import { keysChanged } from '../../keyChanges';
import { Command } from '../../parts/Command';
import { Dialog } from '../../parts/Dialog';
import { KeySample } from '../../parts/KeySample';
import { Problem } from '../../parts/Problem';
import { type Census, countKeys, deletePrefix } from '../../prefix';
import { useReading } from '../../reading';
import { counted } from '../../words';
import { reporter } from './Report';

export function DeletePrefix({ prefix, onClose }: { prefix: Bytes; onClose: () => void }) {
  const { found, problem, again } = useReading((signal) => countKeys(prefix, signal));
  const [hasGrown, setGrown] = useState(false);
  const [failure, setFailure] = useState('');
  const [isBusy, setBusy] = useState(false);
  const remove = async (census: Census | null) => {
    const report = reporter();
    setBusy(true);
    setFailure('');
    setGrown(false);
    try {
      const deleted = await deletePrefix(prefix, census);
      if (deleted !== null) {
        report(`Deleted ${counted(deleted, 'key')}. "History" shows the deletion, and can bring keys back.`);
        return onClose();
      }
      setGrown(true);
    } catch (error) {
      setFailure(failureOf(error));
    }
    keysChanged.notify();
    again();
    setBusy(false);
  };
  return (
    <Dialog title="Delete a prefix" onClose={onClose}>
      <Problem text={failure || problem} />
      {hasGrown && <p class="notice" role="alert">Keys were added after the count, so nothing was deleted. This is the new count.</p>}
      {!found && !problem && <p class="faint">Counting…</p>}
      {found && (
        <>
          <p>
            <b>{counted(found.count, 'key')}</b> {found.count === 1 ? 'begins' : 'begin'} with <code>{show(prefix)}</code>
          </p>
          {found.count > 0 && <KeySample keys={found.first} count={found.count} />}
          <Command text={etcdctl('del', [prefix], '--prefix')} />
          <div class="actions">
            <button type="button" class="danger" disabled={isBusy || found.count === 0} onClick={() => remove(found)}>
              Delete {counted(found.count, 'key')}
            </button>
            {hasGrown && (
              <button type="button" disabled={isBusy} onClick={() => remove(null)}>Delete them and any newer ones</button>
            )}
            <button type="button" onClick={onClose}>Cancel</button>
          </div>
        </>
      )}
    </Dialog>
  );
}
