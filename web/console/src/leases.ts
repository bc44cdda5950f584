/** Leases with their keys, and the locks that those keys stand for. */
import { type ApiError, call } from './api';
import { type Bytes, fromBase64 } from './bytes';
import { type KeyValue, get, readableRanges } from './keys';

export interface Lease {
  /** Decimal, as the API writes it: JavaScript would round it. */
  id: string;
  hex: string;
  left: number;
  granted: number;
  keys: Bytes[];
}

/** Of a lock or an election: the first in the queue has it. */
export interface Queue {
  name: Bytes;
  waiting: KeyValue[];
}

export const mostLeases = 200;
const mostKeys = 1000;
const callsAtOnce = 10;

const unlessDenied = (error: ApiError): null => {
  if (!error.isDenied) throw error;
  return null;
};

/** The API lists leases only for a user who may read the keys of all. For other users they are found by the keys that they may read. */
async function listOwn(signal: AbortSignal): Promise<string[]> {
  const pages = await Promise.all((await readableRanges()).map((range) => call<{ kvs?: { lease?: string }[] }>('kv/range', { ...range, limit: mostKeys, keys_only: true, serializable: true }, signal)));
  return [...new Set(pages.flatMap((page) => page.kvs ?? []).map((one) => one.lease ?? '0'))].filter((id) => id !== '0');
}

async function readLease(ID: string, signal: AbortSignal): Promise<Lease> {
  const { TTL = '-1', grantedTTL = '0', keys = [] } = await call<{ TTL?: string; grantedTTL?: string; keys?: string[] }>('lease/timetolive', { ID, keys: true }, signal);
  return { id: ID, hex: BigInt(ID).toString(16), left: Number(TTL), granted: Number(grantedTTL), keys: keys.map(fromBase64) };
}

export async function readLeases(signal: AbortSignal): Promise<{ leases: Lease[]; count: number; isPartial: boolean; queues: Queue[] }> {
  const listed = await call<{ leases?: { ID: string }[] }>('lease/leases', {}, signal).catch(unlessDenied);
  const ids = listed ? (listed.leases ?? []).map((lease) => lease.ID) : await listOwn(signal);
  const leases: Lease[] = [];
  for (let at = 0; at < Math.min(ids.length, mostLeases); at += callsAtOnce) {
    const some = await Promise.all(ids.slice(at, at + callsAtOnce).map((id) => readLease(id, signal).catch(unlessDenied)));
    leases.push(...some.filter((lease) => lease !== null).filter((lease) => lease.granted > 0));
  }
  return { leases: leases.sort((left, right) => left.left - right.left), count: ids.length, isPartial: !listed, queues: await queuesOf(leases, signal) };
}

/** A lock's key is its name, a slash, and the lease of the client that wants it. The oldest key has the lock. */
async function queuesOf(leases: Lease[], signal: AbortSignal): Promise<Queue[]> {
  const keys = leases.flatMap((lease) => lease.keys.filter((key) => key.endsWith('/' + lease.hex)));
  const found = (await Promise.all(keys.map((key) => get(key, 0, signal).catch(() => null)))).filter((one) => one !== null);
  const queues = new Map<Bytes, KeyValue[]>();
  for (const one of found.sort((left, right) => left.created - right.created)) {
    const name = one.key.slice(0, one.key.lastIndexOf('/'));
    queues.set(name, [...(queues.get(name) ?? []), one]);
  }
  return [...queues].map(([name, waiting]) => ({ name, waiting }));
}
