import { ApiError, data } from '../api';
import { Command } from '../parts/Command';
import { useReading } from '../reading';

type Result = 'failed' | 'warning' | 'not checked' | 'passed';

interface Observation {
  result: Result;
  members: string[];
  evidence: string;
  fix: string;
  command: string;
  machines: string[];
}

interface Report {
  failed: number;
  not_checked: number;
  passed: number;
  gaps: Observation[];
  items: { id: string; title: string; references: string[]; result: Result; observations: Observation[] }[];
}

async function read(signal: AbortSignal): Promise<Report | 'denied'> {
  try {
    return await data<Report>('security', signal);
  } catch (error) {
    if (error instanceof ApiError && error.isDenied) return 'denied';
    throw error;
  }
}

/** The report of `etcdctl doctor --security`. */
export function SecurityCheck() {
  const { found: report, problem, again } = useReading(read);
  if (problem) return <p class="problem">The security check failed: {problem}</p>;
  if (!report) return <p class="faint security">Checking all members…</p>;
  if (report === 'denied') return <p class="faint security">Only a user with the role root or etcd:monitor may run the security check.</p>;
  const warnings = report.items.filter((item) => item.result === 'warning').length;
  return (
    <div class="security">
      <div class={`verdict ${report.failed ? 'error' : warnings || report.gaps.length ? 'warning' : 'good'}`}>
        <h2>
          {report.failed} failed, {report.not_checked} not checked, {report.passed} passed{warnings > 0 && `, ${warnings} with a warning`}
        </h2>
        <p>
          The etcd items of CIS and STIG, Trail of Bits' findings, and more: the same as <code>etcdctl doctor --security</code>.{' '}
          <button type="button" onClick={again}>
            Check again
          </button>
        </p>
        {report.gaps.map((gap) => (
          <p key={gap.evidence}>
            No report from {gap.members.join(', ')}: {gap.evidence}.
          </p>
        ))}
      </div>
      <Items report={report} result="failed" title="Failed" />
      <Items report={report} result="warning" title="Warnings" />
      <Items report={report} result="not checked" title="Not checked" />
      <Items report={report} result="passed" title="Passed" />
    </div>
  );
}

function Items({ report, result, title }: { report: Report; result: Result; title: string }) {
  const items = report.items.filter((item) => item.result === result);
  if (items.length === 0) return null;
  // Several items often have one fix.
  const fixOf = (seen: Observation) => JSON.stringify([seen.fix, seen.command, seen.machines]);
  const firstWith = (seen: Observation) => items.find((item) => item.observations.some((other) => fixOf(other) === fixOf(seen)))!;
  return (
    <details class={`card check ${result}`} open={result === 'failed'}>
      <summary>
        {title}: {items.length}
      </summary>
      <ul>
        {items.map((item) => (
          <li key={item.id}>
            <h3>
              {result === 'failed' && '✗ '}
              {item.title} <small>{[item.id, ...item.references].join(' · ')}</small>
            </h3>
            {item.observations.map((seen, at) => (
              <div key={at}>
                <p>
                  {seen.members.length > 0 && `${seen.members.join(', ')}${seen.result === result ? '' : ` (${seen.result})`}: `}
                  {seen.evidence}
                </p>
                {seen.fix && (firstWith(seen) === item ? <Fix seen={seen} /> : <p class="faint">Fix: as for {firstWith(seen).id}</p>)}
              </div>
            ))}
          </li>
        ))}
      </ul>
    </details>
  );
}

const Fix = ({ seen }: { seen: Observation }) => (
  <>
    <p class="faint">
      {(seen.result === 'failed' || seen.result === 'warning') && 'Fix: '}
      {seen.fix}
    </p>
    {seen.command && <Command text={seen.command} where={seen.machines.join(', ')} />}
  </>
);
