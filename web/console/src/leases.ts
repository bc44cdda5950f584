/** Leases with their keys, and the locks that those keys stand for. */
import { type ApiError, call } from './api';
import { type Bytes, fromBase64 } from './bytes';
import { type KeyValue, type RawKeyValue, parse, readableRanges } from './keys';
import { rangeOf } from './prefix';

export interface Lease {
  /** Decimal, as the API writes it: JavaScript would round it. */
  id: string;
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

/** A lease's ID as etcdctl prints it. */
export const leaseHex = (id: string): string => BigInt.asUintN(64, BigInt(id)).toString(16).padStart(16, '0');

/** By any part of the ID that etcdctl prints, or by the whole decimal one of its JSON. */
const isWanted = (id: string, wanted: string): boolean => id === wanted || leaseHex(id).includes(wanted.toLowerCase().replace(/^0x/, ''));

const unlessDenied = (error: ApiError): null => {
  if (!error.isDenied) throw error;
  return null;
};

/** The API lists leases only for a user who may read the keys of all. For other users they are found by the keys that they may read. */
async function listOwn(signal: AbortSignal): Promise<string[]> {
  const pages = await Promise.all((await readableRanges()).map((range) => call<{ kvs?: { lease?: string }[] }>('kv/range', { ...range, limit: mostKeys, keys_only: true, serializable: true }, signal)));
  return [...new Set(pages.flatMap((page) => page.kvs ?? []).map((one) => one.lease ?? '0'))].filter((id) => id !== '0');
}

export async function readLease(ID: string, keys: boolean, signal?: AbortSignal): Promise<Lease> {
  const found = await call<{ TTL?: string; grantedTTL?: string; keys?: string[] }>('lease/timetolive', { ID, keys }, signal);
  return { id: ID, left: Number(found.TTL ?? 0), granted: Number(found.grantedTTL ?? 0), keys: (found.keys ?? []).map(fromBase64) };
}

export interface Leases {
  wanted: string;
  leases: Lease[];
  /** Of all leases, and of those whose ID has the wanted text. */
  count: number;
  matches: number;
  isPartial: boolean;
  queues: Queue[];
}

export async function readLeases(wanted: string, signal: AbortSignal): Promise<Leases> {
  const listed = await call<{ leases?: { ID: string }[] }>('lease/leases', {}, signal).catch(unlessDenied);
  const all = listed ? (listed.leases ?? []).map((lease) => lease.ID) : await listOwn(signal);
  const ids = all.filter((id) => isWanted(id, wanted));
  const leases: Lease[] = [];
  for (let at = 0; at < Math.min(ids.length, mostLeases); at += callsAtOnce) {
    const some = await Promise.all(ids.slice(at, at + callsAtOnce).map((id) => readLease(id, true, signal).catch(unlessDenied)));
    leases.push(...some.filter((lease) => lease !== null).filter((lease) => lease.granted > 0));
  }
  leases.sort((left, right) => left.left - right.left);
  return { wanted, leases, count: all.length, matches: ids.length, isPartial: !listed, queues: await queuesOf(leases, signal) };
}

/** A lock's key is its name, a slash, and the lease of the client that wants it, without leading zeros. */
function lockOf(key: Bytes, lease: string): Bytes | null {
  const end = '/' + BigInt(lease || 0).toString(16);
  return lease && key.endsWith(end) ? key.slice(0, -end.length) : null;
}

/** The oldest key has the lock. Each queue is read as a whole, because its holder's lease may not be among the given ones. */
async function queuesOf(leases: Lease[], signal: AbortSignal): Promise<Queue[]> {
  const names = new Set(leases.flatMap((lease) => lease.keys.map((key) => lockOf(key, lease.id))).filter((name) => name !== null));
  const read = async (name: Bytes): Promise<Queue> => {
    const request = { ...rangeOf(name + '/'), sort_target: 'CREATE', sort_order: 'ASCEND', limit: mostKeys, serializable: true };
    const page = await call<{ kvs?: RawKeyValue[] }>('kv/range', request, signal).catch(unlessDenied);
    return { name, waiting: (page?.kvs ?? []).map(parse).filter((one) => lockOf(one.key, one.lease) === name) };
  };
  return (await Promise.all([...names].sort().map(read))).filter((queue) => queue.waiting.length > 0);
}
