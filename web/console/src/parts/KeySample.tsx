import { type Bytes, show } from '../bytes';

/** The first keys of `count`. */
export function KeySample({ keys, count }: { keys: Bytes[]; count: number }) {
  return (
    <ul class="sample" tabIndex={0}>
      {keys.map((key) => (
        <li key={key}><code>{show(key)}</code></li>
      ))}
      {count > keys.length && <li class="faint">and {(count - keys.length).toLocaleString('en')} more</li>}
    </ul>
  );
}
