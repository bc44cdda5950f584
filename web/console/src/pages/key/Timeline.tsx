import type { ComponentChildren } from 'preact';
import { showName } from '../../bytes';
import { catchFocus } from '../../focus';
import { type Change, type Gap, type RawProgress, isChange } from '../../history';
import { Command } from '../../parts/Command';
import { Problem } from '../../parts/Problem';
import { Progress } from '../../parts/Progress';
import { Table } from '../../parts/Table';
import { capital, localTime } from '../../words';
import type { HistoryReading } from './useHistory';

interface Props {
  reading: HistoryReading;
  command: string;
  /** What a change did. */
  describe: (change: Change) => ComponentChildren;
}

const unknown = <span class="faint">unknown</span>;

/** Changes with their revisions, times and users, the newest first, and where the knowledge of them ends. */
export function Timeline({ reading: { history, isReading, problem, readMore, restart, stop }, command, describe }: Props) {
  const { rows, next, warning, progress } = history;
  const gaps = rows.filter((row): row is Gap => !isChange(row));
  const end = gaps.find((gap) => gap.first === 0);
  const listed = rows.filter((row) => row !== end);
  return (
    <section class="timeline" aria-label="History">
      <h3>History <small>times in {Intl.DateTimeFormat().resolvedOptions().timeZone}</small></h3>
      {listed.length > 0 && (
        <Table columns={['Revision', 'Change', 'Time', 'User']}>
          {listed.map((row) =>
            isChange(row) ? (
              <tr key={row.revision}>
                <th scope="row">{row.revision}</th>
                <td>{describe(row)}</td>
                <td>{row.time ? localTime(row.time) + (row.mayBeEarlier ? ' or earlier' : '') : unknown}</td>
                <td>{authorOf(row)}</td>
              </tr>
            ) : (
              <tr key={`gap ${row.first}`} class="gap">
                <th scope="row">{row.first} to {row.last}</th>
                <td colSpan={3}>Changes are unknown: {row.reason}.</td>
              </tr>
            ),
          )}
        </Table>
      )}
      {warning && <p class="faint">{capital(warning)}.</p>}
      {end && <p class="end">Other changes up to revision {end.last} are unknown: {end.reason}.</p>}
      {next === null && !end && <p class="end">{rows.length > 0 ? 'There are no earlier changes.' : 'No revision has changed it.'}</p>}
      <Problem text={problem && `The history is incomplete, and may be old: ${problem}.`} />
      {isReading ? (
        <Searching progress={progress} onStop={stop} />
      ) : (
        <div class="actions">
          {next !== null && <button type="button" ref={catchFocus} onClick={readMore}>Show older changes</button>}
          {gaps.some((gap) => gap.hasFailed) && <button type="button" onClick={restart}>Read it again</button>}
        </div>
      )}
      <Command text={command} />
    </section>
  );
}

function authorOf({ author }: Change): ComponentChildren {
  if (!author) return unknown;
  if (author.cause === 'LEASE_ENDED') return <span class="faint">none: the lease ended</span>;
  if (!author.user) return <span class="faint">none: authentication was off</span>;
  return showName(author.user) + (author.cause === 'LEASE_REVOKED' ? ', who revoked the lease' : '');
}

function describeSearch({ waiting, unix_millis }: RawProgress): string {
  if (waiting) return 'Waiting for another search of the archive…';
  return unix_millis ? `Searching the archive, from ${localTime(Number(unix_millis))} on…` : 'Searching the archive…';
}

export function Searching({ progress, onStop }: { progress?: RawProgress; onStop: () => void }) {
  const percent = progress?.percent ?? 0;
  return <Progress done={percent} total={percent && 100} text={progress ? describeSearch(progress) : 'Reading…'} onStop={onStop} />;
}
