import { useLayoutEffect, useState } from 'preact/hooks';
import { type Bytes, etcdctl, show } from '../../bytes';
import { takeFocus } from '../../focus';
import type { Change } from '../../history';
import { keysAt } from '../../keyAddress';
import { useKeyChanges } from '../../keyChanges';
import { useChanges } from '../../parts/Changes';
import { rangeOf } from '../../prefix';
import { Link } from '../../router';
import { Timeline } from '../key/Timeline';
import { useHistory } from '../key/useHistory';
import { BringBack } from './BringBack';
import { Report } from './Report';

const keysShown = 3;

/** The changes of all keys with a prefix; another prefix needs another `key`. */
export function PrefixHistory({ prefix }: { prefix: Bytes }) {
  const reading = useHistory({ ...rangeOf(prefix), keys_only: true });
  const { renew } = reading;
  useLayoutEffect(renew, [renew]);
  useKeyChanges(reading.follow);
  const mayChange = useChanges();
  const [undone, setUndone] = useState(0);
  const describe = ({ revision, events, moreKeys }: Change) => {
    const others = moreKeys + Math.max(0, events.length - keysShown);
    return (
      <ul>
        {events.slice(0, keysShown).map(({ key, after }, at) => (
          <li key={at}>{after ? 'put' : 'deleted'} <Link to={keysAt(prefix, key)}><code>{show(key)}</code></Link></li>
        ))}
        {others > 0 && <li class="faint">and {others.toLocaleString('en')} more</li>}
        {mayChange && events.some(({ after }) => !after) && (
          <li>
            <button type="button" aria-label={`Bring back what revision ${revision} deleted`} onClick={() => setUndone(revision)}>
              Bring back…
            </button>
          </li>
        )}
      </ul>
    );
  };
  return (
    <section class="value card" aria-label="Changes of the prefix">
      <div class="title">
        <Link to={keysAt(prefix)} class="close" aria-label="Close">×</Link>
        <h2 tabIndex={-1} ref={takeFocus}>{prefix ? `Keys that begin with ${show(prefix)}` : 'All keys'}</h2>
      </div>
      <Report />
      {!mayChange && <p class="faint">To bring deleted keys back, tick "allow changes".</p>}
      <Timeline reading={reading} command={etcdctl('history', [prefix], '--prefix')} describe={describe} />
      {mayChange && undone > 0 && <BringBack prefix={prefix} revision={undone} onClose={() => setUndone(0)} />}
    </section>
  );
}
