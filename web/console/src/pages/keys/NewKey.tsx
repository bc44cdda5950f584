import { useState } from 'preact/hooks';
import { type Bytes, fromText, toText } from '../../bytes';
import { keepDraft, newKey, useDrafts } from '../../drafts';
import { keyAt } from '../../keyAddress';
import type { Stored } from '../../keys';
import { Dialog } from '../../parts/Dialog';
import { go } from '../../router';
import { Editor } from '../KeyEditor';

/** Closing the dialog keeps its draft. Only Cancel discards it. */
export function NewKey({ prefix, onClose }: { prefix: Bytes; onClose: () => void }) {
  const kept = useDrafts().get(newKey);
  const [blank] = useState({ name: toText(prefix) ?? '', text: '', seen: null });
  const draft = kept ?? blank;
  const name = draft.name ?? '';
  const show = ({ kv }: Stored) => {
    onClose();
    if (kv) go(keyAt(kv.key));
  };
  return (
    <Dialog title="New key" onClose={onClose}>
      <label>
        Key
        <input
          class="mono"
          value={name}
          onInput={(event) => keepDraft(newKey, { ...draft, name: event.currentTarget.value, isInDoubt: false })}
          spellcheck={false}
          autocapitalize="off"
          autofocus
        />
      </label>
      {name !== name.trim() && <p class="notice">The key begins or ends with white space.</p>}
      <b class="label">Value</b>
      <Editor name={fromText(name)} draft={draft} onSaved={show} onCancel={onClose} />
    </Dialog>
  );
}
