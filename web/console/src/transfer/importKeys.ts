/** Compares the keys of a file with the cluster's, then writes them in transactions that fit the member's limits. */
import { callPatiently, data, hadNoEffect, session } from '../api';
import { fromText, show, size, toBase64 } from '../bytes';
import type { RawKeyValue } from '../keys';
import type { FileKey } from './keyFile';

/** src/services/Etcd.Console/WebConsole.cs writes it. */
interface Limits {
  txnOps: number;
  requestBytes: number;
}

export interface Step extends FileKey {
  effect: 'create' | 'overwrite' | 'none';
  /** The revision of the key that was compared; "0" if there was none. */
  seen: string;
  keepsLease: boolean;
}

export interface Plan {
  steps: Step[];
  limits: Limits;
}

export interface Outcome {
  /** The first steps, in the order of their keys. */
  written: number;
  /** The steps after those, whose transaction got no response. */
  unknown: number;
  problem?: string;
}

/** Whatever the member allows, larger transactions would hold up its other clients. */
const most = { ops: 1000, bytes: 1 << 20 };

/** A key is in the comparison and in the put; the rest is protobuf's tags and lengths. */
const bytesOf = ({ key, value }: FileKey) => 2 * key.length + value.length + 48;

/** The entry of a request also has an ID and the user's name. */
const roomOf = (limits: Limits) => limits.requestBytes - 64 - fromText(session.user).length;

function* batchesOf<T extends FileKey>(keys: T[], limits: Limits): Generator<T[]> {
  const [mostOps, mostBytes] = [Math.min(most.ops, limits.txnOps), Math.min(most.bytes, roomOf(limits))];
  let [batch, bytes] = [[] as T[], 0];
  for (const one of keys) {
    if (batch.length > 0 && (batch.length === mostOps || bytes + bytesOf(one) > mostBytes)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(one);
    bytes += bytesOf(one);
  }
  if (batch.length > 0) yield batch;
}

/** What an import would do. Writes nothing. */
export async function planImport(keys: FileKey[], onProgress: (done: number, total: number) => void, signal: AbortSignal): Promise<Plan> {
  const limits = await data<Limits>('limits', signal);
  const large = keys.find((one) => bytesOf(one) > roomOf(limits));
  if (large) {
    const limit = `this member accepts requests of ${size(limits.requestBytes)}`;
    const fix = 'Raise --max-request-bytes, or remove it from the file.';
    throw new Error(`${show(large.key)} needs ${size(bytesOf(large))}, and ${limit}. ${fix}`);
  }
  const steps: Step[] = [];
  for (const batch of batchesOf(keys, limits)) {
    const success = batch.map(({ key }) => ({ request_range: { key: toBase64(key) } }));
    const { responses } = await callPatiently<{ responses: { response_range: { kvs?: RawKeyValue[] } }[] }>('kv/txn', { success }, signal);
    for (const [at, one] of batch.entries()) {
      const stored = responses[at].response_range.kvs?.[0];
      const effect = !stored ? 'create' : (stored.value ?? '') === toBase64(one.value) ? 'none' : 'overwrite';
      steps.push({ ...one, effect, seen: stored?.mod_revision ?? '0', keepsLease: (stored?.lease ?? '0') !== '0' });
    }
    onProgress(steps.length, keys.length);
  }
  return { steps, limits };
}

/** Never throws. `stop` takes effect between two transactions, so that it leaves none in doubt. */
export async function runImport({ steps, limits }: Plan, onProgress: (done: number) => void, stop: AbortSignal): Promise<Outcome> {
  let written = 0;
  for (const batch of batchesOf(steps, limits)) {
    if (stop.aborted) return { written, unknown: 0, problem: 'it was stopped' };
    const compare = batch.map(({ key, seen }) => ({ key: toBase64(key), target: 'MOD', result: 'EQUAL', mod_revision: seen }));
    const success = batch.map(({ key, value, lease, keepsLease }) => ({
      request_put: { key: toBase64(key), value: toBase64(value), lease, ignore_lease: keepsLease && !lease },
    }));
    try {
      const { succeeded } = await callPatiently<{ succeeded?: boolean }>('kv/txn', { compare, success }, AbortSignal.timeout(120_000));
      if (!succeeded) return { written, unknown: 0, problem: 'one of the next keys was changed after the comparison' };
    } catch (error) {
      return { written, unknown: hadNoEffect(error) ? 0 : batch.length, problem: (error as Error).message };
    }
    written += batch.length;
    onProgress(written);
  }
  return { written, unknown: 0 };
}
