import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { ApiError } from './api';
import { notifier } from './shared';

interface Reading<T> {
  /** The latest answer, and when it arrived. */
  found?: T;
  at: number;
  problem: string;
}

export const retryPause = 2000;
/** Each letter that is typed would otherwise be a request. */
const typingPause = 120;

/** A read that follows changes rests this many times as long as it took, so that a busy prefix does not keep the member busy. */
const restFactor = 3;

/** The page has reached the member again, and has missed what happened meanwhile. */
export const reconnected = notifier();

/** The same request may succeed later. */
export const mayPass = (error: unknown): boolean => !(error instanceof ApiError && error.isRejection && error.status !== 429);

/**
 * Reads something once, or again and again with a pause in milliseconds. A hidden tab does not read again.
 * It also reads again after a failure that may pass, and when the member is back. Another `subject` ends a running read.
 */
export function useReading<T>(read: (signal: AbortSignal) => Promise<T>, pause?: number, subject = ''): Reading<T> & { again: () => void } {
  const [reading, setReading] = useState<Reading<T>>({ at: 0, problem: '' });
  const latestRead = useRef(read);
  latestRead.current = read;
  const request = useRef<(() => void) | null>(null);
  useEffect(() => {
    const ending = new AbortController();
    let [timer, restsUntil, isReading, isWanted] = [0, 0, false, false];
    const startIn = (milliseconds: number) => {
      clearTimeout(timer);
      timer = window.setTimeout(start, milliseconds);
    };
    const repeatIn = (milliseconds: number) => {
      timer = window.setTimeout(() => (document.hidden ? repeatIn(milliseconds) : start()), milliseconds);
    };
    const again = () => (isReading ? void (isWanted = true) : startIn(restsUntil - performance.now()));
    const start = async () => {
      [isReading, isWanted] = [true, false];
      const began = performance.now();
      let [change, wait]: [Partial<Reading<T>>, number?] = [{}, pause];
      try {
        change = { found: await latestRead.current(ending.signal), at: Date.now(), problem: '' };
        restsUntil = performance.now() + restFactor * (performance.now() - began);
      } catch (error) {
        change = { problem: (error as Error).message };
        if (mayPass(error)) wait ??= retryPause;
      }
      if (ending.signal.aborted) return;
      isReading = false;
      setReading((before) => ({ ...before, ...change }));
      if (isWanted) again();
      else if (wait) repeatIn(wait);
    };
    if (request.current) startIn(typingPause);
    else void start();
    request.current = again;
    const unsubscribe = reconnected.subscribe(again);
    return () => {
      unsubscribe();
      clearTimeout(timer);
      ending.abort();
      request.current = () => {};
    };
  }, [subject]);
  return { ...reading, again: useCallback(() => request.current?.(), []) };
}
