import { session } from '../../api';
import { keysChanged } from '../../keyChanges';
import { notifier, useShared } from '../../shared';

/** Outlives the page: an import may end because the login did, and its user must still learn how far it came. */
let latest: { user: string; text: string; isFailure: boolean } | null = null;
const reported = notifier();

function show(next: typeof latest): void {
  latest = next;
  reported.notify();
}

/** Returns the function that reports a change of many keys to the present user. */
export function reporter(): (text: string, isFailure?: boolean) => void {
  const user = session.user;
  return (text, isFailure = false) => {
    show({ user, text, isFailure });
    keysChanged.notify();
  };
}

/** The report of the last change of many keys. */
export function Report() {
  const shown = useShared(() => latest, reported.subscribe);
  if (shown?.user !== session.user) return null;
  return (
    <div class={shown.isFailure ? 'report error' : 'report good'} role="status">
      <p>{shown.text}</p>
      <button type="button" class="close quiet" aria-label="Dismiss" onClick={() => show(null)}>×</button>
    </div>
  );
}
