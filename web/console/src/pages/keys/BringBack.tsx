import { useEffect, useState } from 'preact/hooks';
import { type Bytes, shellWord } from '../../bytes';
import type { RawProgress } from '../../history';
import { Command } from '../../parts/Command';
import { Dialog } from '../../parts/Dialog';
import { Problem } from '../../parts/Problem';
import { Progress } from '../../parts/Progress';
import { useTask } from '../../task';
import { readDeletedKeys } from '../../transfer/deletedKeys';
import { type Plan, planImport } from '../../transfer/importKeys';
import { counted } from '../../words';
import { Searching } from '../key/Timeline';
import { Preview, useWriting } from './WriteKeys';

const words = { job: 'restore', done: 'Brought back', wayOn: 'To continue, bring the keys back again.' };

/** Writes the keys that a revision has deleted again. Those that exist again are overwritten only on request. */
export function BringBack({ prefix, revision, onClose }: { prefix: Bytes; revision: number; onClose: () => void }) {
  const { progress, result: plan, problem, start } = useTask<Plan>();
  const [search, setSearch] = useState<RawProgress>();
  const { writing, write } = useWriting(words, onClose);
  const keys = prefix ? `--prefix=${shellWord(prefix)}` : '--all-keys';
  useEffect(
    () => start(async (onProgress, signal) => planImport(await readDeletedKeys(prefix, revision, setSearch, signal), onProgress, signal)),
    [prefix, revision, start],
  );
  return (
    <Dialog title="Bring deleted keys back" onClose={onClose}>
      {writing ?? (
        <>
          {progress && progress.total > 0 && <Progress {...progress} text={`${counted(progress.done, 'key')} compared`} onStop={onClose} />}
          {progress?.total === 0 && <Searching progress={search} onStop={onClose} />}
          <Problem text={problem && `Nothing was written: ${problem}.`} />
          {plan && (
            <Preview plan={plan} source={`Revision ${revision} deleted`} onStart={write} onCancel={onClose}>
              <Command text={`etcdctl archive revert ${keys} --undo=${revision} --only-missing`} />
            </Preview>
          )}
        </>
      )}
    </Dialog>
  );
}
