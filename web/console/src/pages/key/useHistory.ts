import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { type History, type Subject, readNewest, readOlder, unread } from '../../history';
import { retryPause } from '../../reading';
import { useTask } from '../../task';

export interface HistoryReading {
  history: History;
  isReading: boolean;
  problem?: string;
  readMore: () => void;
  /** Reads what was added, and keeps the older changes. */
  renew: () => void;
  /** As `renew`, but a reading of the newest changes ends first, or a busy key would never get one. */
  follow: () => void;
  restart: () => void;
  stop: () => void;
}

/**
 * A history that grows as the member sends it; another subject needs another component. Nothing is read until that is asked for.
 * A search in the archive that the user has not asked for ends as soon as `isEnough` holds.
 */
export function useHistory(given: Subject, isEnough?: (history: History) => boolean): HistoryReading {
  const [{ subject, suffices }] = useState({ subject: given, suffices: isEnough });
  const [history, setHistory] = useState(unread);
  const knownRef = useRef(unread);
  const { progress, problem, start, cancel } = useTask<true>();
  // Set while the newest changes are being read.
  const awaitedRef = useRef<{ isOld: boolean } | null>(null);
  const read = useCallback(
    (first: typeof readOlder, before: History) =>
      start(async (_, signal) => {
        for (let [source, known] = [first, before]; ; [source, known] = [readNewest, knownRef.current]) {
          const [ending, awaited] = [new AbortController(), { isOld: false }];
          awaitedRef.current = source === readNewest ? awaited : null;
          try {
            for await (const next of source(subject, known, AbortSignal.any([signal, ending.signal]))) {
              if (signal.aborted) break;
              knownRef.current = next;
              setHistory(next);
              if (source === readNewest && next.progress && (awaited.isOld || suffices?.(next))) break;
            }
          } finally {
            ending.abort();
            if (awaitedRef.current === awaited) awaitedRef.current = null;
          }
          if (!awaited.isOld || signal.aborted) return true;
        }
      }),
    [subject, suffices, start],
  );
  const renew = useCallback(() => read(readNewest, knownRef.current), [read]);
  useEffect(() => {
    if (!problem || /permission denied/.test(problem)) return;
    const timer = setInterval(() => document.hidden || renew(), retryPause);
    return () => clearInterval(timer);
  }, [problem, renew]);
  return {
    history,
    isReading: progress !== undefined,
    problem,
    readMore: () => read(readOlder, history),
    renew,
    follow: () => (awaitedRef.current ? void (awaitedRef.current.isOld = true) : renew()),
    restart: () => read(readNewest, unread),
    stop: cancel,
  };
}
