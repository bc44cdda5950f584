import { catchFocus } from '../focus';

/** How far a task is, and the button that ends it. A total of 0 is not known yet. */
export function Progress({ done, total, text, onStop }: { done: number; total: number; text: string; onStop: () => void }) {
  return (
    <div class="progress">
      {total > 0 ? <progress value={done} max={total} aria-label="Progress" /> : <progress aria-label="Progress" />}
      <span>{text}</span>
      <button type="button" ref={catchFocus} onClick={onStop}>Stop</button>
    </div>
  );
}
