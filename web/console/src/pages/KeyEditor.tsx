import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { failureOf, hadNoEffect } from '../api';
import { type Bytes, etcdctl, fromText, toText } from '../bytes';
import { type Draft, amendDraft, dropDraft, keepDraft, newKey } from '../drafts';
import { takeFocus } from '../focus';
import { beginsLikeJson, isJson, jsonProblem } from '../json';
import { type KeyValue, type Stored, put } from '../keys';
import { useChanges } from '../parts/Changes';
import { Command } from '../parts/Command';
import { Problem } from '../parts/Problem';
import { Difference } from './key/Value';

interface Props {
  name: Bytes;
  draft: Draft;
  onSaved: (stored: Stored) => void;
  onCancel: () => void;
}

export function Editor({ name, draft, onSaved, onCancel }: Props) {
  const { text, seen } = draft;
  const id = draft.name === undefined ? name : newKey;
  const stored = useMemo(() => toText(seen?.value ?? '') ?? '', [seen]);
  const [warning, setWarning] = useState<string | null>(null);
  const [problem, setProblem] = useState('');
  // What the last save found in place of `seen`.
  const [conflict, setConflict] = useState<Stored | null>(null);
  const [isSaving, setSaving] = useState(false);
  const isShownRef = useRef(true);
  useEffect(() => () => void (isShownRef.current = false), []);
  const mayChange = useChanges();
  const value = fromText(text);
  const base = conflict ? conflict.kv : seen;
  const cannotSave = !mayChange || isSaving || name === '';

  const save = async () => {
    setSaving(true);
    setProblem('');
    keepDraft(id, draft);
    try {
      const outcome = await put(name, value, base);
      if (outcome.isMade || (draft.isInDoubt && outcome.kv?.value === value)) {
        // The user may have left, come back and typed on.
        amendDraft(id, (latest) => (latest.text === text ? null : { ...latest, seen: id === newKey ? null : outcome.kv }));
        if (isShownRef.current) onSaved(outcome);
      } else if (id === newKey) {
        setProblem('This key exists already, and was not overwritten. Open it to edit its value.');
      } else {
        setConflict(outcome);
      }
    } catch (error) {
      if (!hadNoEffect(error)) amendDraft(id, (latest) => ({ ...latest, isInDoubt: true }));
      setProblem(failureOf(error));
    }
    setSaving(false);
  };
  const submit = (event: Event) => {
    event.preventDefault();
    if (cannotSave) return;
    // An INI file begins with a bracket, too.
    const isMeantAsJson = isJson(stored) || /^\s*\{/.test(text) || (beginsLikeJson(text) && !beginsLikeJson(stored));
    const flaw = isMeantAsJson ? jsonProblem(text) : null;
    setWarning(flaw);
    if (flaw === null) void save();
  };
  const cancel = () => {
    dropDraft(id);
    onCancel();
  };
  return (
    <form class="editor" onSubmit={submit}>
      <textarea
        ref={id === newKey ? undefined : takeFocus}
        value={text}
        onInput={(event) => {
          keepDraft(id, { ...draft, text: event.currentTarget.value });
          setWarning(null);
        }}
        aria-label="New value"
        rows={seen ? 14 : 8}
        spellcheck={false}
        readOnly={isSaving}
      />
      {conflict && <Conflict key={conflict.revision} now={conflict.kv} draft={draft} />}
      <Command text={etcdctl('put', [name, value], base?.lease ? '--ignore-lease' : '')} />
      <Problem text={problem || (draft.isInDoubt && !conflict && !isSaving && 'Your last save may or may not have been made.')} />
      {warning && (
        <p class="notice" role="alert">
          <b>This is not valid JSON. Nothing was saved.</b> {warning}
        </p>
      )}
      {!mayChange && <p class="faint">The page is read-only. Your draft is kept; tick "allow changes" to save it.</p>}
      <div class="actions">
        <button class={conflict ? 'danger' : 'main'} disabled={cannotSave}>
          {!conflict ? 'Save' : base ? 'Overwrite it with yours' : 'Create it again'}
        </button>
        <button type="button" disabled={isSaving} onClick={cancel}>{conflict ? 'Discard yours' : 'Cancel'}</button>
        {warning && <button type="button" class="danger" disabled={cannotSave} onClick={save}>Save it anyway</button>}
      </div>
    </form>
  );
}

/** Takes the focus from the button, so that a repeated Enter overwrites nothing. */
function Conflict({ now, draft: { text, seen, isInDoubt } }: { now: KeyValue | null; draft: Draft }) {
  const event = !now ? 'was deleted' : seen ? `was changed in revision ${now.modified}` : `was created in revision ${now.created}`;
  return (
    <div class="notice" role="alert" tabIndex={-1} ref={takeFocus}>
      <p>
        <b>This key {event}, after you began to edit. Your draft was not saved.</b>
        {now && isInDoubt && ' That change may be your own earlier save.'}
        {!now && seen?.lease && ' It had a lease, and would now be created without one, so it would never expire.'}
      </p>
      {now && <Difference from={now.value} to={fromText(text)} fromTitle="the stored value" toTitle="your draft" />}
    </div>
  );
}
