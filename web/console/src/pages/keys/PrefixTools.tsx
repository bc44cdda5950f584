import { useEffect, useState } from 'preact/hooks';
import type { Bytes } from '../../bytes';
import { historyAt } from '../../keyAddress';
import { useChanges } from '../../parts/Changes';
import { go } from '../../router';
import { DeletePrefix } from './DeletePrefix';
import { ExportPrefix } from './ExportPrefix';
import { ImportKeys } from './ImportKeys';
import { NewKey } from './NewKey';

type Tool = 'new' | 'export' | 'import' | 'delete';

/** What can be done with all keys of a prefix. Some tools need the right to read all of them. */
export function PrefixTools({ prefix, isReadable }: { prefix: Bytes; isReadable: boolean }) {
  const mayChange = useChanges();
  const [tool, setTool] = useState<Tool | null>(null);
  // The browser's Back button works behind a dialog, and must not change what that is about.
  useEffect(() => setTool(null), [prefix]);

  const close = () => setTool(null);
  const button = (name: Tool, title: string) => (
    <button type="button" onClick={() => setTool(name)}>{title}</button>
  );
  return (
    <>
      <div class="actions prefix-tools">
        {mayChange && button('new', 'New key…')}
        {isReadable && <button type="button" onClick={() => go(historyAt(prefix))}>History</button>}
        {isReadable && button('export', 'Export')}
        {mayChange && button('import', 'Import…')}
        {mayChange && isReadable && prefix !== '' && button('delete', 'Delete all…')}
      </div>
      {tool === 'new' && <NewKey prefix={prefix} onClose={close} />}
      {tool === 'export' && <ExportPrefix prefix={prefix} onClose={close} />}
      {tool === 'import' && mayChange && <ImportKeys prefix={prefix} onClose={close} />}
      {tool === 'delete' && mayChange && <DeletePrefix prefix={prefix} onClose={close} />}
    </>
  );
}
