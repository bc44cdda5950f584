import type { ComponentChildren } from 'preact';
import { useCallback, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Bytes } from '../../bytes';
import { catchFocus } from '../../focus';
import { useKeyChanges } from '../../keyChanges';
import { Problem } from '../../parts/Problem';
import { Progress } from '../../parts/Progress';
import { useReading } from '../../reading';
import { type Progress as Found, type Query, nothing, search, searchAgain } from '../../search';
import { useTask } from '../../task';
import { counted } from '../../words';

/** Each letter that is typed would otherwise start a search. */
const typingPause = 250;

/** One search; another query needs another `key`. */
export function Matches({ list, ...given }: Query & { list: (keys: Bytes[]) => ComponentChildren }) {
  const [query] = useState(given);
  const [found, setFound] = useState(nothing);
  const { progress, result, problem, start, cancel } = useTask<true>();
  const isOldRef = useRef(false);
  const searchAfter = useCallback(
    (before: Found) =>
      start(async (_, signal) => {
        if (before === nothing) await new Promise((resume) => setTimeout(resume, typingPause));
        for await (const next of search(query, before, signal)) if (!signal.aborted) setFound(next);
        return true;
      }),
    [query, start],
  );
  useLayoutEffect(() => searchAfter(nothing), [searchAfter]);

  // After a change or a failure, the keys that were searched are searched again. That waits while the search itself runs.
  const renew = async (signal: AbortSignal) => {
    if (progress || !(isOldRef.current || problem)) return;
    isOldRef.current = false;
    try {
      const renewed = await searchAgain(query, found, signal);
      if (signal.aborted) return;
      setFound(renewed);
      if (problem) cancel();
    } catch (error) {
      isOldRef.current = true;
      throw error;
    }
  };
  const renewal = useReading(renew, undefined, progress ? 'searching' : 'resting');
  useKeyChanges(() => {
    isOldRef.current = true;
    renewal.again();
  });

  const { matches, searched, left } = found;
  const isComplete = left === 0 && (result || found !== nothing);
  const scope = isComplete ? counted(searched, 'key') : `the first ${searched.toLocaleString('en')} of ${counted(searched + left, 'key')}`;
  const summary = searched > 0 || isComplete ? `${counted(matches.length, 'match', 'matches')} in ${scope}` : '';
  return (
    <div class="matches">
      <Problem text={problem || renewal.problem} />
      {progress ? (
        <Progress done={searched} total={searched + left} text={summary || 'Searching…'} onStop={cancel} />
      ) : (
        <div class="progress">
          <span role="status">{summary}</span>
          {!isComplete && <button type="button" ref={catchFocus} onClick={() => searchAfter(found)}>Search further</button>}
        </div>
      )}
      {matches.length > 0 && list(matches)}
    </div>
  );
}
