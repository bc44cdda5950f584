/** State that lives outside the components, and that several of them show. */
import { useLayoutEffect, useState } from 'preact/hooks';

/** Calls `listener` after each change, until the returned function is called. */
type Subscribe = (listener: () => void) => () => void;

export function notifier(): { subscribe: Subscribe; notify: () => void } {
  const listeners = new Set<() => void>();
  return {
    subscribe(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    notify: () => listeners.forEach((listener) => listener()),
  };
}

export function useShared<T>(read: () => T, subscribe: Subscribe): T {
  const [value, setValue] = useState(read);
  // A plain effect runs a frame after the component appears, and would miss a change in between.
  useLayoutEffect(() => subscribe(() => setValue(read)), [read, subscribe]);
  return value;
}
