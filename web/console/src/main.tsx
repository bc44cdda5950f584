import { render } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { session } from './api';
import { useCluster } from './cluster';
import { ChangesSwitch } from './parts/Changes';
import { LogIn } from './parts/LogIn';
import { Keys } from './pages/Keys';
import { Learn } from './pages/Learn';
import { Leases } from './pages/Leases';
import { Overview } from './pages/Overview';
import { Raft } from './pages/Raft';
import { Security } from './pages/Security';
import { Link, href, useAddress } from './router';
import './style.css';

const pages = [
  { name: '', title: 'Overview' },
  { name: 'raft', title: 'Raft' },
  { name: 'learn', title: 'Learn' },
  { name: 'keys', title: 'Keys' },
  { name: 'leases', title: 'Watches, leases, locks' },
  { name: 'security', title: 'Security' },
];

function App() {
  const address = useAddress();
  const live = useCluster();
  const [user, setUser] = useState(session.user);
  useEffect(() => session.onChange(() => setUser(session.user)), []);
  const page = pages.find((one) => one.name === address.page);
  const problem = live.data && !live.data.diagnosis.healthy;
  useEffect(() => {
    document.title = `${problem ? '● ' : ''}${page?.title ?? 'Not found'} · etcd`;
  }, [page, problem]);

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
        <nav aria-label="Pages">
          {pages.map((one) => (
            <Link key={one.name} to={href(one.name)} aria-current={one === page ? 'page' : undefined}>
              {one.title}
            </Link>
          ))}
        </nav>
        <div class="tools">
          <ChangesSwitch />
          {user && (
            <button type="button" class="quiet" onClick={() => session.logOut()} title={`Log out ${user}`}>
              {user} · log out
            </button>
          )}
        </div>
      </header>
      <main id="main" tabIndex={-1}>
        {live.state === 'login' ? (
          <LogIn />
        ) : !page ? (
          <p class="empty">
            There is no page here. <Link to={href('')}>To the overview</Link>
          </p>
        ) : page.name === '' ? (
          <Overview live={live} />
        ) : page.name === 'keys' ? (
          <Keys query={address.query} />
        ) : page.name === 'raft' ? (
          <Raft />
        ) : page.name === 'learn' ? (
          <Learn query={address.query} />
        ) : page.name === 'security' ? (
          <Security cluster={live.data} query={address.query} />
        ) : (
          <Leases cluster={live.data} />
        )}
      </main>
    </>
  );
}

render(<App />, document.getElementById('app')!);
