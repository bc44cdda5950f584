/** State that outlives its page and the end of a login. Each user of the tab has its own, until it logs out. */
import { session } from './api';
import { notifier, useShared } from './shared';

interface Kept<T> {
  get: () => T;
  set: (value: T) => void;
  subscribe: (listener: () => void) => () => void;
  /** Of all users. */
  all: () => T[];
}

const stores: Map<string, unknown>[] = [];
const changed = notifier();
session.onChange(changed.notify);

export function keptForUser<T>(initial: T): Kept<T> {
  const values = new Map<string, T>();
  stores.push(values);
  return {
    get: () => values.get(session.user) ?? initial,
    set(value) {
      values.set(session.user, value);
      changed.notify();
    },
    subscribe: changed.subscribe,
    all: () => [...values.values()],
  };
}

export const useKept = <T>(kept: Kept<T>): T => useShared(kept.get, kept.subscribe);

export function forgetUser(): void {
  for (const values of stores) values.delete(session.user);
  changed.notify();
}
