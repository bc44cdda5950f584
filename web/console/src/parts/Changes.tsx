import { notifier, useShared } from '../shared';

let allowed = false;
const switched = notifier();

/** Whether the page may change anything: off until its user says so, and after each reload. */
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
          switched.notify();
        }}
      />
      allow changes
    </label>
  );
}
