import { useEffect } from 'preact/hooks';
import { type Bytes, etcdctl, size } from '../../bytes';
import { Command } from '../../parts/Command';
import { Dialog } from '../../parts/Dialog';
import { Problem } from '../../parts/Problem';
import { Progress } from '../../parts/Progress';
import { useTask } from '../../task';
import { exportKeys } from '../../transfer/exportKeys';
import { counted } from '../../words';

export function ExportPrefix({ prefix, onClose }: { prefix: Bytes; onClose: () => void }) {
  const { progress, result, problem, start } = useTask<Awaited<ReturnType<typeof exportKeys>>>();
  useEffect(() => start((onProgress, signal) => exportKeys(prefix, onProgress, signal)), [prefix, start]);
  return (
    <Dialog title="Export" onClose={onClose}>
      {progress && <Progress {...progress} text={`${counted(progress.done, 'key')} read`} onStop={onClose} />}
      <Problem text={problem && `No file was saved: ${problem}.`} />
      {result && (
        <p role="status">
          Exported <b>{counted(result.count, 'key')}</b> of revision {result.revision} to <code>{result.name}</code> ({size(result.bytes)}).
        </p>
      )}
      <Command text={etcdctl('get', [prefix], '--prefix -w json')} />
    </Dialog>
  );
}
