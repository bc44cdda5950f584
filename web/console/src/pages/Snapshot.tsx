import { size } from '../bytes';
import { catchFocus } from '../focus';
import { Command } from '../parts/Command';
import { Problem } from '../parts/Problem';
import { Progress } from '../parts/Progress';
import { useTask } from '../task';
import { downloadSnapshot } from '../transfer/snapshot';

export function Snapshot() {
  const { progress, result, problem, start, cancel } = useTask<Awaited<ReturnType<typeof downloadSnapshot>>>();
  return (
    <section aria-labelledby="snapshot">
      <h2 id="snapshot">Snapshot</h2>
      <div class="card snapshot">
        <p>This member's database as one file: all keys, leases, users and roles.</p>
        {progress ? (
          <Progress
            {...progress}
            text={progress.total ? `${size(progress.done)} of ${size(progress.total)} received` : ''}
            onStop={cancel}
          />
        ) : (
          <div class="actions">
            <button type="button" ref={catchFocus} class="main" onClick={() => start(downloadSnapshot)}>Download a snapshot</button>
            <Command text="etcdctl snapshot save backup.db" />
          </div>
        )}
        <Problem text={problem && `No file was saved: ${problem}.`} />
        {result && (
          <>
            <p role="status">The snapshot is complete ({size(result.bytes)}). This checks the file:</p>
            <Command text={`etcdutl snapshot status ${result.name} -w table`} />
          </>
        )}
      </div>
    </section>
  );
}
