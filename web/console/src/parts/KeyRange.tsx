import { fromBase64, prefixEnd, show } from '../bytes';

/** A key and a range end as the API writes them, in words. */
export function KeyRange(range: { from?: string; end?: string }) {
  const [key, end] = [fromBase64(range.from), fromBase64(range.end)];
  if (end === '') return <code>{show(key)}</code>;
  if (end === '\0' && (key === '\0' || key === '')) return <>all keys</>;
  if (end === prefixEnd(key)) return <>keys that begin with <code>{show(key)}</code></>;
  return <>keys from <code>{show(key)}</code> {end === '\0' ? 'on' : <>up to, but not, <code>{show(end)}</code></>}</>;
}
