import { useState } from 'preact/hooks';
import { type Bytes, etcdctl, fromText, toText } from '../bytes';
import type { KeyValue } from '../keys';
import { Command } from '../parts/Command';

export function Editor({ name, current, onSave, onCancel }: { name: Bytes; current: KeyValue | null; onSave: (value: Bytes, seen: KeyValue | null) => void; onCancel: () => void }) {
  // The version that is edited: one that arrives meanwhile must not be overwritten.
  const [seen] = useState(current);
  const [text, setText] = useState(seen ? (toText(seen.value) ?? '') : '');
  const value = fromText(text);
  return (
    <form
      class="editor"
      onSubmit={(event) => {
        event.preventDefault();
        onSave(value, seen);
      }}
    >
      <textarea value={text} onInput={(event) => setText(event.currentTarget.value)} aria-label="New value" rows={14} spellcheck={false} autofocus />
      <Command text={etcdctl('put', [name, value], seen?.lease ? '--ignore-lease' : '')} />
      <div class="actions">
        <button class="main">Save</button>
        <button type="button" onClick={onCancel}>
          Cancel
        </button>
      </div>
    </form>
  );
}
