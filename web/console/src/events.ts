/** Server-sent events. The browser's own EventSource cannot send a token. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { chunks, session } from './api';
import { reconnected } from './reading';
import { fetchFromMember } from './relay';

export interface Events<T> {
  /** The latest event. */
  data: T | null;
  state: 'connecting' | 'live' | 'lost' | 'starting' | 'login' | 'full';
}

const silence = 5000;
const hiddenPause = 20_000;

/** Follows the events below /console/ for as long as the component is there. */
export function useEvents<T>(path: string): Events<T> {
  const [events, setEvents] = useState<Events<T>>({ data: null, state: 'connecting' });
  const [attempt, setAttempt] = useState(0);

  const wasLost = useRef(false);
  useEffect(() => {
    if (events.state === 'live' && wasLost.current) reconnected.notify();
    wasLost.current = events.state === 'lost' || events.state === 'starting';
  }, [events.state]);
  useEffect(() => session.onChange(() => setAttempt((n) => n + 1)), []);
  useEffect(() => {
    const onShown = () => document.hidden || setAttempt((n) => n + 1);
    document.addEventListener('visibilitychange', onShown);
    return () => document.removeEventListener('visibilitychange', onShown);
  }, []);
  useEffect(() => {
    const ending = new AbortController();
    let timer = 0;
    const lose = (state: Events<T>['state'] = 'lost', pause = 1500) => {
      ending.abort();
      clearTimeout(timer);
      setEvents((before) => ({ ...before, state }));
      if (state !== 'login') timer = window.setTimeout(() => setAttempt((n) => n + 1), pause);
    };
    const listen = () => {
      clearTimeout(timer);
      timer = window.setTimeout(lose, silence);
    };
    listen();
    (async () => {
      try {
        const response = await fetchFromMember('/console/' + path, { headers: session.headers, signal: ending.signal });
        if (response.status === 401) return lose('login');
        // With Retry-After, the member has not joined its cluster yet.
        if (response.status === 503) return response.headers.has('Retry-After') ? lose('starting') : lose('full');
        for await (const event of chunks(response, '\n\n')) {
          listen();
          setEvents({ data: JSON.parse(event.slice('data: '.length)), state: 'live' });
          // Without TLS a browser opens six connections to a host, for all tabs together: a hidden tab must not hold one.
          if (document.hidden) return lose('live', hiddenPause);
        }
        lose();
      } catch {
        if (!ending.signal.aborted) lose();
      }
    })();
    return () => {
      ending.abort();
      clearTimeout(timer);
    };
  }, [path, attempt]);
  return events;
}
