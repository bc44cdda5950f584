/** The file that `etcdctl snapshot save` writes: the database, then its SHA-256. */
import { call, stream } from '../api';
import { fromBase64, toArray } from '../bytes';
import { Download } from './download';

const checksumBytes = 32;

/** A linearizable read proves that this member has every acknowledged write. */
async function requireCurrent(signal: AbortSignal) {
  try {
    await call('kv/range', { key: btoa('health'), count_only: true }, signal);
  } catch (error) {
    if (signal.aborted) throw error;
    const wayOn = 'Use another member, or add --allow-stale to the command';
    throw new Error(`this member is not known to have all writes (${(error as Error).message}). ${wayOn}`, { cause: error });
  }
}

export async function downloadSnapshot(onProgress: (done: number, total: number) => void, signal: AbortSignal) {
  await requireCurrent(signal);
  const file = new Download();
  const cutOff = 'the download was cut off';
  let [received, database] = [0, 0];
  try {
    for await (const part of stream<{ blob?: string; remaining_bytes?: string }>('maintenance/snapshot', {}, signal)) {
      const bytes = toArray(fromBase64(part.blob));
      file.add(bytes);
      received += bytes.length;
      database ||= received + Number(part.remaining_bytes ?? 0);
      onProgress(received, database + checksumBytes);
    }
  } catch (error) {
    // Half a message, or a broken connection.
    throw error instanceof SyntaxError || (error instanceof TypeError && received > 0) ? new Error(cutOff) : error;
  }
  if (database === 0 || received !== database + checksumBytes) throw new Error(cutOff);
  const name = `etcd-snapshot-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.db`;
  return { name, bytes: await file.save(name) };
}
