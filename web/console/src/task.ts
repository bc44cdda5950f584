import { useCallback, useEffect, useRef, useState } from 'preact/hooks';

interface State<T> {
  /** Set while the task runs. */
  progress?: { done: number; total: number };
  result?: T;
  problem?: string;
}

type Work<T> = (onProgress: (done: number, total: number) => void, signal: AbortSignal) => Promise<T>;

/** Long work that the user starts. It is cancelled by the next start, and when the component goes. */
export function useTask<T>(): State<T> & { start: (work: Work<T>) => void; cancel: () => void } {
  const [state, setState] = useState<State<T>>({});
  const runningRef = useRef<AbortController | null>(null);
  const cancel = useCallback(() => {
    runningRef.current?.abort();
    setState({});
  }, []);
  const start = useCallback((work: Work<T>) => {
    runningRef.current?.abort();
    runningRef.current = new AbortController();
    const { signal } = runningRef.current;
    const set = (next: State<T>) => signal.aborted || setState(next);
    set({ progress: { done: 0, total: 0 } });
    work((done, total) => set({ progress: { done, total } }), signal).then(
      (result) => set({ result }),
      (error: Error) => set({ problem: error.message }),
    );
  }, []);
  useEffect(() => cancel, [cancel]);
  return { ...state, start, cancel };
}
