/** The cluster as the member sees it once a second; src/services/Etcd.Console/Live/Snapshot.cs writes it. */
import { type Events, useEvents } from './events';
import { isRelayed } from './relay';

export interface Finding {
  check: string;
  severity: 'error' | 'warning';
  what: string;
  member?: string;
  since?: string;
  machine?: string;
  fix?: string;
  cure: string;
}

export interface Member {
  id: string;
  name: string;
  url: string;
  role: 'leader' | 'follower' | 'learner' | 'down' | 'new';
  /** False for a learner. */
  votes: boolean;
  problem?: string;
  version: string;
  term: number;
  committed: number;
  applied: number;
  lag: number;
  database: number;
  inUse: number;
  quota: number;
  requests: number;
  /** Milliseconds; null if there were none. */
  sync: number | null;
  watchers: number;
  /** Watchers that have not got all events yet. */
  lagging: number;
  certificates: { use: string; subject: string; until: number }[];
  keys: number;
  /** Members in Go do not tell. */
  memory?: MemoryUse;
}

export interface MemoryUse {
  /** The index of the keys, leases, users and the v2 tree. */
  stateBytes: number;
  /** Writes are rejected from here on. */
  stateLimitBytes: number;
}

export interface Safeguard {
  name: 'authentication' | 'backup' | 'encryption' | 'certificates';
  state: 'ok' | 'off' | 'unknown' | 'warning' | 'error';
  seen: string;
}

export interface Cluster {
  at: number;
  cluster: string;
  /** From --cluster-name. It may be empty, and earlier releases lack it. */
  name?: string;
  /** The member that serves this page. */
  asked: string;
  diagnosis: { healthy: boolean; headline: string; findings: Finding[]; notChecked: string[] };
  safeguards: Safeguard[];
  members: Member[];
  /** Time in seconds, requests per second, latency and disk sync in milliseconds. */
  history: [number, number, number | null, number | null][];
}

/** A page of the console on another member. Members choose their URLs themselves, so only those for a browser become links. */
export function pageOf(member: Member, page = ''): string | undefined {
  // Behind etcdctl, the browser has no credentials for a member.
  return /^https?:/.test(member.url) && !isRelayed() ? `${member.url.replace(/\/$/, '')}/console/${page}` : undefined;
}

export type Live = Events<Cluster>;

export const useCluster = (): Live => useEvents<Cluster>('events');
