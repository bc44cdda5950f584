import { useEffect, useMemo, useState } from 'preact/hooks';
import { type Bytes, show } from '../../bytes';
import { Dialog } from '../../parts/Dialog';
import { KeySample } from '../../parts/KeySample';
import { Problem } from '../../parts/Problem';
import { Progress } from '../../parts/Progress';
import { useTask } from '../../task';
import { type Outcome, type Plan, type Step, planImport, runImport } from '../../transfer/importKeys';
import { readKeyFile } from '../../transfer/keyFile';
import { counted } from '../../words';

interface Props {
  prefix: Bytes;
  /** Is also called when the dialog has gone meanwhile. */
  onDone: (report: string, isFailure: boolean) => void;
  onClose: () => void;
}

const askBeforeLeaving = (event: Event) => event.preventDefault();

export function ImportKeys({ prefix, onDone, onClose }: Props) {
  const { progress, result: plan, problem, start } = useTask<Plan>();
  const [writing, setWriting] = useState<{ done: number; total: number } | null>(null);
  const [stopping] = useState(() => new AbortController());
  useEffect(() => () => stopping.abort(), [stopping]);
  const write = async (chosen: Plan) => {
    const onProgress = (done: number) => setWriting({ done, total: chosen.steps.length });
    onProgress(0);
    addEventListener('beforeunload', askBeforeLeaving);
    const outcome = await runImport(chosen, onProgress, stopping.signal);
    removeEventListener('beforeunload', askBeforeLeaving);
    onDone(reportOf(chosen.steps, outcome), outcome.problem !== undefined);
  };
  const check = (input: HTMLInputElement) => {
    const file = input.files?.[0];
    if (file) start(async (onProgress, signal) => planImport(await readKeyFile(file), onProgress, signal));
  };
  return (
    <Dialog title="Import" onClose={onClose}>
      {writing ? (
        <Progress {...writing} text={`${counted(writing.done, 'key')} written`} onStop={() => stopping.abort()} />
      ) : (
        <>
          <label>
            <span>An export, or the output of <code>etcdctl get --prefix -w json</code></span>
            {/* Cleared, so that a file that was corrected counts as a change. */}
            <input type="file" onClick={(event) => (event.currentTarget.value = '')} onChange={(event) => check(event.currentTarget)} />
          </label>
          {progress && <Progress {...progress} text={`${counted(progress.done, 'key')} compared`} onStop={onClose} />}
          <Problem text={problem && `Nothing was written. ${problem}`} />
          {plan && <Preview plan={plan} prefix={prefix} onStart={write} onCancel={onClose} />}
        </>
      )}
    </Dialog>
  );
}

function Preview({ plan, prefix, onStart, onCancel }: { plan: Plan; prefix: Bytes; onStart: (plan: Plan) => void; onCancel: () => void }) {
  const [overwrites, setOverwrites] = useState(false);
  const [takesLeased, setTakesLeased] = useState(false);
  const { steps } = plan;
  const leased = steps.filter((step) => step.hadLease && step.effect !== 'none').length;
  const taken = useMemo(() => steps.filter((step) => step.effect !== 'none' && (takesLeased || !step.hadLease)), [steps, takesLeased]);
  const [created, differing] = ['create', 'overwrite'].map((effect) => taken.filter((step) => step.effect === effect));
  const same = steps.filter((step) => step.effect === 'none').length;
  const outside = steps.filter((step) => !step.key.startsWith(prefix)).length;
  const chosen = overwrites ? taken : created;
  return (
    <>
      <p role="status">
        The file has <b>{counted(steps.length, 'key')}</b>. Nothing is written yet.
      </p>
      {outside > 0 && <p class="notice">Keys keep their names, which puts {counted(outside, 'key')} outside of {show(prefix)}</p>}
      {steps.every((step) => step.value === '') && <p class="notice">All values are empty. Was the file written with --keys-only?</p>}
      <Group title="New" steps={created} />
      <Group title="Stored with another value" steps={differing} />
      {same > 0 && <p><b>Stored with the same value:</b> {counted(same, 'key')}</p>}
      {differing.length > 0 && (
        <label class="switch">
          <input type="checkbox" checked={overwrites} onChange={(event) => setOverwrites(event.currentTarget.checked)} />
          overwrite {counted(differing.length, 'key')}
        </label>
      )}
      {leased > 0 && (
        <label class="switch">
          <input type="checkbox" checked={takesLeased} onChange={(event) => setTakesLeased(event.currentTarget.checked)} />
          include {counted(leased, 'key')} that had a lease; without it, a key never expires
        </label>
      )}
      <div class="actions">
        <button
          type="button"
          class={chosen.length > created.length ? 'danger' : 'main'}
          disabled={chosen.length === 0}
          onClick={() => onStart({ ...plan, steps: chosen })}
        >
          Write {counted(chosen.length, 'key')}
        </button>
        <button type="button" onClick={onCancel}>Cancel</button>
      </div>
    </>
  );
}

function Group({ title, steps }: { title: string; steps: Step[] }) {
  if (steps.length === 0) return null;
  return (
    <div>
      <p><b>{title}:</b> {counted(steps.length, 'key')}</p>
      <KeySample keys={steps.slice(0, 200).map((step) => step.key)} count={steps.length} />
    </div>
  );
}

function reportOf(steps: Step[], { written, unknown, problem }: Outcome): string {
  if (problem === undefined) return `Imported ${counted(written, 'key')}.`;
  const span = (title: string, from: number, end: number) => {
    if (from === end) return [];
    const keys = end - from === 1 ? show(steps[from].key) : `from ${show(steps[from].key)} to ${show(steps[end - 1].key)}`;
    return [`${title}: ${counted(end - from, 'key')}, ${keys}`];
  };
  return [
    `The import ended after ${written.toLocaleString('en')} of ${counted(steps.length, 'key')}: ${problem}.`,
    ...span('Written', 0, written),
    ...span('Not known whether written', written, written + unknown),
    ...span('Not written', written + unknown, steps.length),
    'To continue, import the same file again.',
  ].join('\n');
}
