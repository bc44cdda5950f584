import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Edit } from '../../accessEdits';
import { call, failureOf } from '../../api';
import { takeFocus } from '../../focus';
import { Command } from '../../parts/Command';
import { Dialog } from '../../parts/Dialog';
import { Problem } from '../../parts/Problem';
import { clearFields } from './typed';

/** `after` runs when the edit has been made. */
export type Propose = (edit: Edit, after?: () => void) => void;

interface Props {
  title: string;
  onChange: () => void;
  onClose: () => void;
  children: (propose: Propose) => ComponentChildren;
}

/** Forms that propose edits. Each edit is shown with its command and its warning before it is made. */
export function EditDialog({ title, onChange, onClose, children }: Props) {
  const [proposed, setProposed] = useState<{ edit: Edit; after?: () => void } | null>(null);
  const [done, setDone] = useState({ count: 0, command: '' });
  const [proposer, setProposer] = useState<HTMLElement | null>(null);
  useLayoutEffect(() => {
    if (!proposed) proposer?.focus();
  }, [proposed, proposer]);
  const propose: Propose = (edit, after) => {
    setProposer(document.activeElement as HTMLElement | null);
    setProposed({ edit, after });
  };
  const finish = () => {
    clearFields();
    setDone({ count: done.count + 1, command: proposed!.edit.command });
    setProposed(null);
    proposed!.after?.();
    onChange();
  };
  return (
    <Dialog title={title} onClose={onClose}>
      {/* Hidden, so that Back finds what was typed; replaced after an edit, so that no password stays. */}
      <div class="forms" hidden={proposed !== null} key={done.count}>
        {done.command && <p class="report good" role="status" tabIndex={-1} ref={takeFocus}>Done: {done.command}</p>}
        {children(propose)}
      </div>
      {proposed && <Confirm edit={proposed.edit} onDone={finish} onFailure={onChange} onBack={() => setProposed(null)} />}
    </Dialog>
  );
}

function Confirm({ edit, onDone, onFailure, onBack }: { edit: Edit; onDone: () => void; onFailure: () => void; onBack: () => void }) {
  const [problem, setProblem] = useState('');
  const [isBusy, setBusy] = useState(false);
  const make = () => {
    setBusy(true);
    call(edit.path, edit.request).then(onDone, (error) => {
      setProblem(failureOf(error));
      setBusy(false);
      onFailure();
    });
  };
  return (
    <>
      {edit.warning && <p class="notice" role="alert">{edit.warning}</p>}
      <Command text={edit.command} />
      <Problem text={problem} />
      <div class="actions">
        <button type="button" class={edit.warning ? 'danger' : 'main'} disabled={isBusy} onClick={make}>{edit.title}</button>
        <button type="button" ref={takeFocus} onClick={onBack}>Back</button>
      </div>
    </>
  );
}

/** For `onSubmit`: passes on the fields of the form. */
export const withFields = (use: (field: (name: string) => string) => void) => (event: Event) => {
  event.preventDefault();
  const fields = new FormData(event.currentTarget as HTMLFormElement);
  use((name) => String(fields.get(name) ?? ''));
};
