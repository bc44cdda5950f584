import { useState } from 'preact/hooks';
import { type Bytes, fromText, show } from '../../bytes';
import { newKey, useDrafts } from '../../drafts';
import { keyAt } from '../../keyAddress';
import { Link } from '../../router';
import { NewKey } from './NewKey';

/** Above every page: the way back to each value that is not saved, except the one that is `open`. */
export function Drafts({ open }: { open?: Bytes }) {
  const drafts = [...useDrafts()].filter(([key]) => key !== open);
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {drafts.length > 0 && (
        <ul class="notice drafts" aria-label="Drafts">
          {drafts.map(([key, { name = '' }]) => (
            <li key={key}>
              Not saved:{' '}
              {key === newKey ? (
                <button type="button" onClick={() => setOpen(true)}>the new key <code>{show(fromText(name))}</code></button>
              ) : (
                <Link to={keyAt(key)}>your draft of <code>{show(key)}</code></Link>
              )}
            </li>
          ))}
        </ul>
      )}
      {isOpen && <NewKey prefix="" onClose={() => setOpen(false)} />}
    </>
  );
}
