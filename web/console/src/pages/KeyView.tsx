import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { type Bytes, etcdctl, show, toBase64, toText } from '../bytes';
import { type Draft, useDrafts } from '../drafts';
import { catchFocus } from '../focus';
import { type Change, type History, isChange } from '../history';
import { useKeyChanges } from '../keyChanges';
import { type KeyValue, type Stored, get } from '../keys';
import { useChanges } from '../parts/Changes';
import { Problem } from '../parts/Problem';
import { useReading } from '../reading';
import { Link } from '../router';
import { capital } from '../words';
import { Delete } from './key/Delete';
import { Restore } from './key/Restore';
import { Timeline } from './key/Timeline';
import { useHistory } from './key/useHistory';
import { Version } from './key/Version';
import { Editor } from './KeyEditor';

/** A text box would change other bytes, a carriage return for one. */
const isEditable = (value: Bytes): boolean => !/[\0\r]/.test(value) && toText(value) !== null;

/** Most keys have had no life before their creation, and only a search of the whole archive would show that. */
const reachesCreation = ({ rows }: History): boolean => rows.some((row) => isChange(row) && row.events[0].after?.version === 1);

/** The newest first. A change knows the version that it replaced, even if that is older than the history. */
function versionsOf(current: KeyValue | null | undefined, { rows }: History): KeyValue[] {
  const past = rows.filter(isChange).flatMap(({ events: [{ after, before }] }) => [after, before]);
  const all = [...past, current ?? null].filter((one) => one !== null);
  return [...new Map(all.map((one) => [one.modified, one])).values()].sort((left, right) => right.modified - left.modified);
}

/** A change that waits for its confirmation, with the key as it was when the user asked. */
type Question = { kind: 'delete'; seen: KeyValue } | { kind: 'restore'; seen: KeyValue | null; version: KeyValue };

export function KeyView({ name, back }: { name: Bytes; back: string }) {
  const { found, problem, again } = useReading((signal) => get(name, signal));
  useKeyChanges(again);
  // A transaction returns the key, so the page need not wait for the next read.
  const [written, setWritten] = useState<Stored>();
  const current = (written && written.revision > (found?.revision ?? 0) ? written : found)?.kv;
  const reading = useHistory({ key: toBase64(name), prev_kv: true }, reachesCreation);
  const modified = current === null ? 0 : current?.modified;
  useEffect(() => void (modified !== undefined && reading.follow()), [modified]);

  // A revision, which stays the same when newer versions arrive. 0: the newest version.
  const [chosen, setChosen] = useState(0);
  const [opened, setOpened] = useState<Draft | null>(null);
  const [question, setQuestion] = useState<Question | null>(null);
  const [report, setReport] = useState<{ text: string; isFailure?: boolean; modified: number } | null>(null);
  const draft = useDrafts().get(name) ?? opened;
  const mayChange = useChanges();
  useLayoutEffect(() => setQuestion(null), [mayChange]);
  // The focus returns to the button that has asked.
  const hasAsked = useRef(false);
  const pane = useRef<HTMLElement>(null);
  // The list before it may have hundreds of links.
  useLayoutEffect(() => pane.current!.querySelector<HTMLElement>(draft ? 'textarea' : 'h2')!.focus({ preventScroll: true }), []);

  const versions = useMemo(() => versionsOf(current, reading.history), [current, reading.history.rows]);
  const shown = versions.find((version) => version.modified === chosen) ?? current ?? versions[0];
  const choose = (revision: number) => {
    setChosen(revision === modified ? 0 : revision);
    setQuestion(null);
    setReport(null);
  };
  const ask = (next: Question) => {
    hasAsked.current = true;
    setQuestion(next);
    setReport(null);
  };
  const edit = () => {
    hasAsked.current = false;
    setOpened({ text: toText(current?.value ?? '') ?? '', seen: current ?? null });
    setReport(null);
  };
  const done = (stored: Stored, text: string, isFailure?: boolean) => {
    setWritten(stored);
    setOpened(null);
    hasAsked.current = false;
    choose(0);
    setReport({ text, isFailure, modified: stored.kv?.modified ?? 0 });
  };
  const showButton = (version: KeyValue, title: string) => (
    <button
      type="button"
      disabled={draft !== null}
      aria-label={`${title}: show the value of revision ${version.modified}`}
      aria-pressed={version.modified === shown?.modified}
      onClick={() => (choose(version.modified), pane.current!.querySelector<HTMLElement>('.facts select, pre')?.focus())}
    >
      {title}
    </button>
  );
  const describe = ({ events: [{ after, before }] }: Change) =>
    after
      ? showButton(after, after.version === 1 ? 'created' : `version ${after.version}`)
      : <>deleted {before && showButton(before, 'last value')}</>;

  return (
    <section class="value card" aria-label="Value" ref={pane}>
      <div class="title">
        <Link to={back} class="close" aria-label="Close">
          ×
        </Link>
        <h2 tabIndex={-1}>{show(name)}</h2>
      </div>
      <Problem text={problem && (found ? `${capital(problem)}. What is shown may be old.` : problem)} />
      {report?.isFailure && <p class="report error" role="alert">{report.text}</p>}
      {report && !report.isFailure && report.modified === modified && <p class="report good" role="status">{report.text}</p>}
      {current === null && !draft && <p>This key does not exist.{shown && ' This is a version that it had.'}</p>}
      {draft && <Editor name={name} draft={draft} onSaved={(stored) => done(stored, 'Saved.')} onCancel={() => setOpened(null)} />}
      {shown && !draft && <Version versions={versions} shown={shown} current={modified ?? 0} onChoose={choose} />}
      {mayChange && !draft && !question && current !== undefined && (
        <div class="actions">
          {shown && shown.modified !== modified && (
            <button type="button" ref={catchFocus} onClick={() => ask({ kind: 'restore', seen: current, version: shown })}>
              Restore this version…
            </button>
          )}
          {current === null && <button type="button" ref={catchFocus} onClick={edit}>Create it</button>}
          {current && shown.modified === modified && (
            <>
              <button type="button" ref={hasAsked.current ? undefined : catchFocus} onClick={edit} disabled={!isEditable(current.value)}>
                Edit
              </button>
              <button type="button" ref={catchFocus} onClick={() => ask({ kind: 'delete', seen: current })}>Delete…</button>
            </>
          )}
        </div>
      )}
      {mayChange && question?.kind === 'delete' && <Delete seen={question.seen} onDone={done} onBack={() => setQuestion(null)} />}
      {mayChange && question?.kind === 'restore' && <Restore {...question} onDone={done} onBack={() => setQuestion(null)} />}
      {!mayChange && !draft && shown && shown.modified !== modified && <p class="faint">To restore this version, tick "allow changes".</p>}
      {current !== undefined && <Timeline reading={reading} command={etcdctl('history', [name])} describe={describe} />}
    </section>
  );
}
