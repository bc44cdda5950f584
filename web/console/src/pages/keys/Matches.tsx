import type { ComponentChildren } from 'preact';
import { useCallback, useLayoutEffect, useState } from 'preact/hooks';
import type { Bytes } from '../../bytes';
import { Problem } from '../../parts/Problem';
import { Progress } from '../../parts/Progress';
import { type Progress as Found, type Query, search } from '../../search';
import { useTask } from '../../task';
import { counted } from '../../words';

/** Each letter that is typed would otherwise start a search. */
const typingPause = 250;

const nothing: Found = { matches: [], searched: 0, left: 0 };

/** One search; another query needs another `key`. */
export function Matches({ prefix, text, inValues, list }: Query & { list: (keys: Bytes[]) => ComponentChildren }) {
  const [found, setFound] = useState(nothing);
  const { progress, result, problem, start, cancel } = useTask<true>();
  const searchAfter = useCallback(
    (before: Found) =>
      start(async (_, signal) => {
        if (before === nothing) await new Promise((resume) => setTimeout(resume, typingPause));
        for await (const next of search({ prefix, text, inValues }, before, signal)) if (!signal.aborted) setFound(next);
        return true;
      }),
    [prefix, text, inValues, start],
  );
  useLayoutEffect(() => searchAfter(nothing), [searchAfter]);

  const { matches, searched, left } = found;
  const isComplete = left === 0 && (result || searched > 0);
  const scope = isComplete ? counted(searched, 'key') : `the first ${searched.toLocaleString('en')} of ${counted(searched + left, 'key')}`;
  const summary = searched > 0 || isComplete ? `${counted(matches.length, 'match', 'matches')} in ${scope}` : '';
  return (
    <div class="matches">
      <Problem text={problem} />
      {progress ? (
        <Progress done={searched} total={searched + left} text={summary || 'Searching…'} onStop={cancel} />
      ) : (
        <div class="progress">
          <span role="status">{summary}</span>
          {!isComplete && <button type="button" onClick={() => searchAfter(found)}>Search further</button>}
        </div>
      )}
      {matches.length > 0 && list(matches)}
    </div>
  );
}
