import { type Bytes, show } from '../../bytes';
import { Dialog } from '../../parts/Dialog';
import { Problem } from '../../parts/Problem';
import { Progress } from '../../parts/Progress';
import { useTask } from '../../task';
import { type Plan, planImport } from '../../transfer/importKeys';
import { readKeyFile } from '../../transfer/keyFile';
import { counted } from '../../words';
import { Preview, useWriting } from './WriteKeys';

const words = { job: 'import', done: 'Imported', wayOn: 'To continue, import the same file again.' };

export function ImportKeys({ prefix, onClose }: { prefix: Bytes; onClose: () => void }) {
  const { progress, result: plan, problem, start } = useTask<Plan>();
  const { writing, write } = useWriting(words, onClose);
  const check = (input: HTMLInputElement) => {
    const file = input.files?.[0];
    if (file) start(async (onProgress, signal) => planImport(await readKeyFile(file), onProgress, signal));
  };
  const outside = plan?.steps.filter((step) => !step.key.startsWith(prefix)).length ?? 0;
  return (
    <Dialog title="Import" onClose={onClose}>
      {writing ?? (
        <>
          <label>
            <span>An export, or the output of <code>etcdctl get --prefix -w json</code></span>
            {/* Cleared, so that a file that was corrected counts as a change. */}
            <input type="file" onClick={(event) => (event.currentTarget.value = '')} onChange={(event) => check(event.currentTarget)} />
          </label>
          {progress && <Progress {...progress} text={`${counted(progress.done, 'key')} compared`} onStop={onClose} />}
          <Problem text={problem && `Nothing was written. ${problem}`} />
          {plan && (
            <Preview plan={plan} source="The file has" onStart={write} onCancel={onClose}>
              {outside > 0 && <p class="notice">Keys keep their names, which puts {counted(outside, 'key')} outside of {show(prefix)}</p>}
              {plan.steps.every((step) => step.value === '') && (
                <p class="notice">All values are empty. Was the file written with --keys-only?</p>
              )}
            </Preview>
          )}
        </>
      )}
    </Dialog>
  );
}
