import { useEffect, useState } from 'preact/hooks';
import { session } from '../../api';
import type { Bytes } from '../../bytes';
import { useChanges } from '../../parts/Changes';
import { notifier, useShared } from '../../shared';
import { DeletePrefix } from './DeletePrefix';
import { ExportPrefix } from './ExportPrefix';
import { ImportKeys } from './ImportKeys';
import { NewKey } from './NewKey';

type Tool = 'new' | 'export' | 'import' | 'delete';

/** Outlives the page: an import may end because the login did, and its user must still learn how far it came. */
let latest: { user: string; text: string; isFailure: boolean } | null = null;
const reported = notifier();

function report(next: typeof latest): void {
  latest = next;
  reported.notify();
}

/** What can be done with all keys of a prefix, and the report of the last change. */
export function PrefixTools({ prefix, onChange }: { prefix: Bytes; onChange: () => void }) {
  const mayChange = useChanges();
  const [tool, setTool] = useState<Tool | null>(null);
  const shown = useShared(() => latest, reported.subscribe);
  // The browser's Back button works behind a dialog, and must not change what that is about.
  useEffect(() => setTool(null), [prefix]);

  const user = session.user;
  const close = () => setTool(null);
  const done = (text: string, isFailure = false) => {
    report({ user, text, isFailure });
    close();
    onChange();
  };
  const button = (name: Tool, title: string) => (
    <button type="button" onClick={() => setTool(name)}>{title}</button>
  );
  return (
    <>
      <div class="actions prefix-tools">
        {mayChange && button('new', 'New key…')}
        {button('export', 'Export')}
        {mayChange && button('import', 'Import…')}
        {mayChange && prefix !== '' && button('delete', 'Delete all…')}
      </div>
      {shown?.user === user && (
        <div class={shown.isFailure ? 'report error' : 'report good'} role="status">
          <p>{shown.text}</p>
          <button type="button" class="close quiet" aria-label="Dismiss" onClick={() => report(null)}>×</button>
        </div>
      )}
      {tool === 'new' && <NewKey prefix={prefix} onChange={onChange} onClose={close} />}
      {tool === 'export' && <ExportPrefix prefix={prefix} onClose={close} />}
      {tool === 'import' && <ImportKeys prefix={prefix} onDone={done} onClose={close} />}
      {tool === 'delete' && <DeletePrefix prefix={prefix} onDone={done} onClose={close} />}
    </>
  );
}
