import { useMemo, useState } from 'preact/hooks';
import { type Bytes, etcdctl, fromText, toText } from '../bytes';
import { beginsLikeJson, isJson, jsonProblem } from '../json';
import type { KeyValue } from '../keys';
import { Command } from '../parts/Command';

interface Props {
  name: Bytes;
  current: KeyValue | null;
  onSave: (value: Bytes, seen: KeyValue | null) => Promise<void>;
  onCancel: () => void;
}

export function Editor({ name, current, onSave, onCancel }: Props) {
  // The version that is edited: one that arrives meanwhile must not be overwritten.
  const [seen] = useState(current);
  const stored = useMemo(() => toText(seen?.value ?? '') ?? '', [seen]);
  const [text, setText] = useState(stored);
  const [warning, setWarning] = useState<string | null>(null);
  const [isSaving, setSaving] = useState(false);
  const value = fromText(text);
  const save = async () => {
    setSaving(true);
    await onSave(value, seen);
    setSaving(false);
  };
  const submit = (event: Event) => {
    event.preventDefault();
    // An INI file begins with a bracket, too.
    const isMeantAsJson = isJson(stored) || /^\s*\{/.test(text) || (beginsLikeJson(text) && !beginsLikeJson(stored));
    const problem = isMeantAsJson ? jsonProblem(text) : null;
    setWarning(problem);
    if (problem === null && name !== '') void save();
  };
  return (
    <form class="editor" onSubmit={submit}>
      <textarea
        value={text}
        onInput={(event) => {
          setText(event.currentTarget.value);
          setWarning(null);
        }}
        aria-label="New value"
        rows={seen ? 14 : 8}
        spellcheck={false}
        autofocus
      />
      <Command text={etcdctl('put', [name, value], seen?.lease ? '--ignore-lease' : '')} />
      {warning && (
        <p class="notice" role="alert">
          <b>This is not valid JSON. Nothing was saved.</b> {warning}
        </p>
      )}
      <div class="actions">
        <button class="main" disabled={isSaving || name === ''}>Save</button>
        <button type="button" onClick={onCancel}>Cancel</button>
        {warning && (
          <button type="button" class="danger" disabled={isSaving || name === ''} onClick={save}>Save it anyway</button>
        )}
      </div>
    </form>
  );
}
