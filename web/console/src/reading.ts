import { useEffect, useState } from 'preact/hooks';

interface Reading<T> {
  /** The latest answer, and when it arrived. */
  found?: T;
  at: number;
  problem: string;
}

/** Reads something once, or again and again with a pause in milliseconds. A hidden tab does not read again. */
export function useReading<T>(read: (signal: AbortSignal) => Promise<T>, pause?: number): Reading<T> & { again: () => void } {
  const [reading, setReading] = useState<Reading<T>>({ at: 0, problem: '' });
  const [reads, setReads] = useState(0);
  const again = () => setReads((n) => n + 1);
  useEffect(() => {
    const ending = new AbortController();
    let timer = 0;
    const end = (change: Partial<Reading<T>>) => {
      if (ending.signal.aborted) return;
      setReading((before) => ({ ...before, ...change }));
      if (pause) timer = window.setInterval(() => document.hidden || again(), pause);
    };
    read(ending.signal).then(
      (found) => end({ found, at: Date.now(), problem: '' }),
      (error: Error) => end({ problem: error.message }),
    );
    return () => {
      clearInterval(timer);
      ending.abort();
    };
  }, [reads]);
  return { ...reading, again };
}
