import { session } from '../api';
import { notifier, useShared } from '../shared';

let allowed = false;
let allowedBy = '';
const switched = notifier();

session.onChange(() => {
  allowed &&= allowedBy === session.user;
  switched.notify();
});

/** Whether the page may change anything: off until its user says so, and after each reload or log-out. */
export const useChanges = (): boolean => useShared(() => allowed, switched.subscribe);

export function ChangesSwitch() {
  const value = useChanges();
  return (
    <label class={value ? 'switch on' : 'switch'}>
      <input
        type="checkbox"
        checked={value}
        onChange={(event) => {
          allowed = event.currentTarget.checked;
          allowedBy = session.user;
          switched.notify();
        }}
      />
      allow changes
    </label>
  );
}
