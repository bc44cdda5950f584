import { fromBase64, show } from '../../bytes';
import { keyAt, keysAt } from '../../keyAddress';
import type { Listing } from '../../keys';
import { KeyRange } from '../../parts/KeyRange';
import { Link } from '../../router';
import { prefixOfRange } from '../../spans';

/** For a user who may not read the whole prefix: what the list lacks, and where to go if it is empty. */
export function Rights({ listing: { prefix, spans, entries, readable = [] } }: { listing: Listing }) {
  if (entries.length > 0) return <p class="faint refused">Only the keys that you may read are listed.</p>;
  const keys = prefix ? <>keys that begin with <code>{show(prefix)}</code></> : 'keys';
  return (
    <div class="refused">
      <p>{spans.length > 0 ? <>There are no {keys} among those that you may read.</> : <>You may not read {keys}.</>}</p>
      {readable.length > 0 && (
        <>
          <p>You may read:</p>
          <ul class="entries">
            {readable.map((range, at) => (
              <li key={at}>
                <Link to={range.range_end ? keysAt(prefixOfRange(range)) : keyAt(fromBase64(range.key))}>
                  <KeyRange from={range.key} end={range.range_end} />
                </Link>
              </li>
            ))}
          </ul>
        </>
      )}
    </div>
  );
}
