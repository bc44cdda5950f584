/** Tells all that shows keys to read them again. */
import { useLayoutEffect } from 'preact/hooks';
import { reconnected } from './reading';
import { notifier } from './shared';

/** Keys have changed, or may have: by this page, as a watch reports, or while the member was away. */
export const keysChanged = notifier();
reconnected.subscribe(keysChanged.notify);

export function useKeyChanges(onChange: () => void): void {
  useLayoutEffect(() => keysChanged.subscribe(onChange), [onChange]);
}
