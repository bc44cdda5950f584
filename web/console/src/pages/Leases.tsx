import { useEffect, useState } from 'preact/hooks';
import { call, failureOf } from '../api';
import { show } from '../bytes';
import type { Cluster } from '../cluster';
import { catchFocus } from '../focus';
import { keyAt } from '../keyAddress';
import type { KeyValue } from '../keys';
import { type Lease, type Queue, leaseHex, mostLeases, readLeases } from '../leases';
import { useChanges } from '../parts/Changes';
import { Command } from '../parts/Command';
import { NeedsLeader } from '../parts/NeedsLeader';
import { Problem } from '../parts/Problem';
import { Sure } from '../parts/Sure';
import { Table } from '../parts/Table';
import { useReading } from '../reading';
import { Link, go, href } from '../router';
import { capital } from '../words';
import { Watches } from './Watches';

export function Leases({ cluster, query }: { cluster: Cluster | null; query: URLSearchParams }) {
  return (
    <>
      <div class="heading">
        <h1>Watches, leases, locks</h1>
      </div>
      <NeedsLeader cluster={cluster} what="Leases and locks">
        <LeasesAndLocks typed={query.get('lease') ?? ''} />
      </NeedsLeader>
      <Watches cluster={cluster} />
    </>
  );
}

function LeasesAndLocks({ typed }: { typed: string }) {
  const wanted = typed.trim();
  const { found, at: readAt, problem, again } = useReading((signal) => readLeases(wanted, signal), 5000, wanted);
  const [refusal, setRefusal] = useState('');
  const [, setSeconds] = useState(0);
  const mayChange = useChanges();
  useEffect(() => {
    const timer = setInterval(() => setSeconds((n) => n + 1), 1000);
    return () => clearInterval(timer);
  }, []);

  const passed = Math.round((Date.now() - readAt) / 1000);
  return (
    <>
      <input
        type="search"
        class="mono lease-search"
        value={typed}
        onInput={(event) => go(href('leases', { lease: event.currentTarget.value }), true)}
        placeholder="Find a lease by its ID…"
        aria-label="Lease ID"
        spellcheck={false}
        autocapitalize="off"
      />
      <Problem text={refusal} />
      <Problem text={problem && (found ? `${capital(problem)}. The leases and locks below may be old.` : problem)} />
      {!found && !problem && <p class="empty">Reading…</p>}
      {found && (
        <>
          <Queues queues={found.queues} isOfAll={!found.isPartial && !found.wanted && found.count <= mostLeases} />
          <section aria-labelledby="leases">
            <h2 id="leases">
              {found.isPartial ? 'Leases of keys that you may read' : 'Leases'} <small>{extentOf(found)}</small>
            </h2>
            {found.leases.length === 0 ? (
              <p class="faint">
                {found.wanted ? `None of these leases has ${found.wanted} in its ID.` : 'There are none.'} A key with a lease is deleted
                when its client no longer renews it.
              </p>
            ) : (
              <Table columns={['Lease', 'Time left', 'Keys', ...(mayChange ? ['End it'] : [])]}>
                {found.leases.map((lease) => {
                  const left = Math.max(0, lease.left - (problem ? 0 : passed));
                  return (
                    <tr key={lease.id}>
                      <th scope="row">
                        <code>{leaseHex(lease.id)}</code>
                      </th>
                      <td>
                        <span class="left" aria-hidden="true">
                          <span style={{ width: `${(100 * left) / lease.granted}%` }} />
                        </span>
                        {left} s, granted for {lease.granted} s
                      </td>
                      <td>
                        <ul>
                          {lease.keys.slice(0, 10).map((key) => (
                            <li key={key}>
                              <Link to={keyAt(key)}>
                                <code>{show(key)}</code>
                              </Link>
                            </li>
                          ))}
                          {lease.keys.length > 10 && <li class="faint">and {lease.keys.length - 10} more</li>}
                        </ul>
                      </td>
                      {mayChange && (
                        <td>
                          <Revoke lease={lease} onDone={(failure) => (setRefusal(failure), again())} />
                        </td>
                      )}
                    </tr>
                  );
                })}
              </Table>
            )}
          </section>
        </>
      )}
    </>
  );
}

function extentOf({ wanted, count, matches }: { wanted: string; count: number; matches: number }): string {
  const [all, first] = [count.toLocaleString('en'), matches > mostLeases ? `the first ${mostLeases} of ` : ''];
  return wanted ? `${first}${matches.toLocaleString('en')} found among ${all}` : first ? first + all : `${all} in all`;
}

function Queues({ queues, isOfAll }: { queues: Queue[]; isOfAll: boolean }) {
  return (
    <section aria-labelledby="locks">
      <h2 id="locks">Locks and elections{!isOfAll && <> <small>of the leases below</small></>}</h2>
      {queues.length === 0 ? (
        <p class="faint">
          {isOfAll ? 'Nobody' : 'None of them'} holds a lock of etcd's own kind (<code>etcdctl lock NAME</code>,{' '}
          <code>etcdctl elect NAME VALUE</code>).
        </p>
      ) : (
        <Table columns={['Name', 'Held by', 'Waiting']}>
          {queues.map(({ name, waiting: [holder, ...others] }) => (
            <tr key={name}>
              <th scope="row">
                <code>{show(name)}</code>
              </th>
              <td>
                <Client of={holder} />
              </td>
              <td>
                <ul>
                  {others.map((one) => (
                    <li key={one.key}>
                      <Client of={one} />
                    </li>
                  ))}
                  {others.length === 0 && <li class="faint">nobody</li>}
                </ul>
              </td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  );
}

const Client = ({ of }: { of: KeyValue }) => (
  <>
    {of.value && <b>{show(of.value.slice(0, 100))} </b>}
    <span class={of.value ? 'faint' : ''}>lease {leaseHex(of.lease)}</span>
  </>
);

function Revoke({ lease, onDone }: { lease: Lease; onDone: (failure: string) => void }) {
  const [isAsking, setAsking] = useState(false);
  if (!isAsking) {
    return (
      <button type="button" ref={catchFocus} onClick={() => setAsking(true)}>
        Revoke…
      </button>
    );
  }
  // A lease that is not found has ended, perhaps by an earlier attempt.
  const revoke = () => call('lease/revoke', { ID: lease.id })
    .then(() => '', (error: Error) => (/lease not found/.test(error.message) ? '' : failureOf(error)));
  return (
    <Sure title="Delete the lease and its keys" wayBack="Keep it" onSure={() => revoke().then(onDone)} onBack={() => setAsking(false)}>
      <Command text={`etcdctl lease revoke ${leaseHex(lease.id)}`} />
    </Sure>
  );
}
