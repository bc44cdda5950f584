/** What an import and the return of deleted keys share: the preview of a plan, and its writing. */
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { show } from '../../bytes';
import { KeySample } from '../../parts/KeySample';
import { Progress } from '../../parts/Progress';
import { type Outcome, type Plan, type Step, runImport } from '../../transfer/importKeys';
import { counted } from '../../words';
import { reporter } from './Report';

/** For the report: the name of the job, its verb, and how to continue it. */
interface Words {
  job: string;
  done: string;
  wayOn: string;
}

const askBeforeLeaving = (event: Event) => event.preventDefault();

/** `writing` shows the progress once `write` has begun. The report is also made when the dialog has gone meanwhile. */
export function useWriting(words: Words, onDone: () => void) {
  const [progress, setProgress] = useState<{ done: number; total: number } | null>(null);
  const [stopping] = useState(() => new AbortController());
  useEffect(() => () => stopping.abort(), [stopping]);
  const write = async (chosen: Plan) => {
    const report = reporter();
    const onProgress = (done: number) => setProgress({ done, total: chosen.steps.length });
    onProgress(0);
    addEventListener('beforeunload', askBeforeLeaving);
    const outcome = await runImport(chosen, onProgress, stopping.signal);
    removeEventListener('beforeunload', askBeforeLeaving);
    report(reportOf(words, chosen.steps, outcome), outcome.problem !== undefined);
    onDone();
  };
  const writing = progress && <Progress {...progress} text={`${counted(progress.done, 'key')} written`} onStop={() => stopping.abort()} />;
  return { writing, write };
}

interface PreviewProps {
  plan: Plan;
  /** The words before the number of keys. */
  source: string;
  onStart: (plan: Plan) => void;
  onCancel: () => void;
  /** Warnings. */
  children?: ComponentChildren;
}

export function Preview({ plan, source, onStart, onCancel, children }: PreviewProps) {
  const [overwrites, setOverwrites] = useState(false);
  const [takesLeased, setTakesLeased] = useState(false);
  const { steps } = plan;
  const leased = steps.filter((step) => step.hadLease && step.effect !== 'none').length;
  const taken = useMemo(() => steps.filter((step) => step.effect !== 'none' && (takesLeased || !step.hadLease)), [steps, takesLeased]);
  const [created, differing] = ['create', 'overwrite'].map((effect) => taken.filter((step) => step.effect === effect));
  const same = steps.filter((step) => step.effect === 'none').length;
  const chosen = overwrites ? taken : created;
  return (
    <>
      <p role="status">
        {source} <b>{counted(steps.length, 'key')}</b>. Nothing is written yet.
      </p>
      {children}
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
          include {counted(leased, 'key')} that had a lease, to be stored without one and never expire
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

function reportOf({ job, done, wayOn }: Words, steps: Step[], { written, unknown, problem }: Outcome): string {
  if (problem === undefined) return `${done} ${counted(written, 'key')}.`;
  const span = (title: string, from: number, end: number) => {
    if (from === end) return [];
    const keys = end - from === 1 ? show(steps[from].key) : `from ${show(steps[from].key)} to ${show(steps[end - 1].key)}`;
    return [`${title}: ${counted(end - from, 'key')}, ${keys}`];
  };
  return [
    `The ${job} ended after ${written.toLocaleString('en')} of ${counted(steps.length, 'key')}: ${problem}.`,
    ...span('Written', 0, written),
    ...span('Not known whether written', written, written + unknown),
    ...span('Not written', written + unknown, steps.length),
    wayOn,
  ].join('\n');
}
