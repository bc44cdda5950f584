import { useState } from 'preact/hooks';
import { type Bytes, fromText, toText } from '../../bytes';
import { keysAt } from '../../keyAddress';
import { put } from '../../keys';
import { Dialog } from '../../parts/Dialog';
import { Problem } from '../../parts/Problem';
import { go } from '../../router';
import { Editor } from '../KeyEditor';

export function NewKey({ prefix, onChange, onClose }: { prefix: Bytes; onChange: () => void; onClose: () => void }) {
  const [text, setText] = useState(toText(prefix) ?? '');
  const [problem, setProblem] = useState('');
  const key = fromText(text);
  const create = async (value: Bytes) => {
    try {
      await put(key, value, null);
      go(keysAt(key.slice(0, key.lastIndexOf('/') + 1), key));
      onChange();
      onClose();
    } catch (error) {
      setProblem((error as Error).message);
    }
  };
  return (
    <Dialog title="New key" onClose={onClose}>
      <label>
        Key
        <input
          class="mono"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
          spellcheck={false}
          autocapitalize="off"
          autofocus
        />
      </label>
      {text !== text.trim() && <p class="notice">The key begins or ends with white space.</p>}
      <Problem text={problem} />
      <b class="label">Value</b>
      <Editor name={key} current={null} onSave={create} onCancel={onClose} />
    </Dialog>
  );
}
