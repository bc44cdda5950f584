import { type ComponentChildren, render } from 'preact';
import { useEffect } from 'preact/hooks';
import { session } from './api';
import { type Live, useCluster } from './cluster';
import { conditionOf } from './condition';
import { keepFocusIn } from './focus';
import { keyIn } from './keyAddress';
import { ChangesSwitch } from './parts/Changes';
import { ClusterName, nameOf } from './parts/ClusterName';
import { LogIn } from './parts/LogIn';
import { NeedsTicket } from './parts/NeedsTicket';
import { Trouble } from './parts/Trouble';
import { User } from './parts/User';
import { Backup } from './pages/Backup';
import { Keys } from './pages/Keys';
import { Drafts } from './pages/keys/Drafts';
import { Learn } from './pages/Learn';
import { Leases } from './pages/Leases';
import { Overview } from './pages/Overview';
import { Raft } from './pages/Raft';
import { Security } from './pages/Security';
import { Traffic } from './pages/Traffic';
import { isRelayed, redeemTicket, ticket } from './relay';
import { Link, href, useAddress } from './router';
import { useShared } from './shared';
import './style.css';

interface Page {
  name: string;
  title: string;
  show: (live: Live, query: URLSearchParams) => ComponentChildren;
}

const pages: Page[] = [
  { name: '', title: 'Overview', show: (live) => <Overview live={live} /> },
  { name: 'raft', title: 'Raft', show: () => <Raft /> },
  { name: 'learn', title: 'Learn', show: (_, query) => <Learn query={query} /> },
  { name: 'keys', title: 'Keys', show: (_, query) => <Keys query={query} /> },
  { name: 'leases', title: 'Watches, leases, locks', show: (live, query) => <Leases cluster={live.data} query={query} /> },
  { name: 'traffic', title: 'Traffic', show: (_, query) => <Traffic query={query} /> },
  { name: 'backup', title: 'Backup', show: (live) => <Backup cluster={live.data} /> },
  { name: 'security', title: 'Security', show: (live, query) => <Security cluster={live.data} query={query} /> },
];

function NotFound() {
  return (
    <p class="empty">
      There is no page here. <Link to={href('')}>To the overview</Link>
    </p>
  );
}

function App() {
  const address = useAddress();
  const live = useCluster();
  const user = useShared(() => session.user, session.onChange);
  const page = pages.find((one) => one.name === address.page);
  const problem = live.data && !live.data.diagnosis.healthy;
  const hasVerdict = page?.name === '' && live.state !== 'login' && live.state !== 'starting';
  const name = live.data ? ` · ${nameOf(live.data)}` : '';
  useEffect(() => {
    document.title = `${problem ? '● ' : ''}${page?.title ?? 'Not found'}${name} · etcd`;
  }, [page, problem, name]);
  // The member may not have been ready when the page was loaded.
  useEffect(() => {
    if (live.state === 'live') session.identify();
  }, [live.state]);
  const entrance = isRelayed() ? <NeedsTicket /> : <LogIn />;

  return (
    <>
      <a class="skip" href="#main">
        Skip to the content
      </a>
      <header>
        <Link to={href('')} class="brand">
          <svg viewBox="0 0 32 32" aria-hidden="true">
            <path d="M16 8.5 9.5 20h13z" />
            <circle cx="16" cy="8.5" r="4" />
            <circle cx="9" cy="21" r="4" />
            <circle cx="23" cy="21" r="4" />
          </svg>
          etcd
        </Link>
        {live.data && <ClusterName cluster={live.data} />}
        <nav aria-label="Pages">
          {pages.map((one) => (
            <Link key={one.name} to={href(one.name)} aria-current={one === page ? 'page' : undefined}>
              {one.title}
            </Link>
          ))}
        </nav>
        <div class="tools">
          <ChangesSwitch />
          <User name={user} />
        </div>
      </header>
      {!hasVerdict && <Trouble live={live} />}
      <main id="main" tabIndex={-1} class={live.data && conditionOf(live.data).stillServes ? 'serving' : undefined}>
        {live.state !== 'login' && <Drafts open={address.page === 'keys' ? keyIn(address.query.get('key')) : undefined} />}
        {live.state === 'login' ? entrance : (page?.show(live, address.query) ?? <NotFound />)}
      </main>
    </>
  );
}

// An address that differs only in its ticket does not load the page again.
addEventListener('hashchange', () => ticket() && location.reload());
const root = document.getElementById('app')!;
keepFocusIn(root);
redeemTicket()
  .then(session.identify)
  .then(() => render(<App />, root));
