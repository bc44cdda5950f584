/** A run of five members in the server's memory; src/services/Etcd.Console/Learn plays it. The server keeps nothing: a run is its moves. */
import { useEffect, useState } from 'preact/hooks';
import { data } from './api';
import type { Message, Node } from './parts/Ring';

export type MoveKind = 'propose' | 'stop' | 'start' | 'cut' | 'heal' | 'slow' | 'fast' | 'timeout';

export interface PlayMember {
  name: string;
  role: Node['role'];
  term: number;
  vote: string;
  committed: number;
  cut: boolean;
  slow: boolean;
  /** From the frame's first index on. */
  log: { term: number; value: string }[];
}

export interface Frame {
  tick: number;
  firstIndex: number;
  members: PlayMember[];
  messages: Message[];
  news: { tick: number; text: string }[];
}

export interface Scene {
  name: string;
  title: string;
  moves: string;
  stops: { tick: number; text: string }[];
}

export interface Course {
  lastTick: number;
  mostMoves: number;
  longestValue: number;
  scenes: Scene[];
}

/** The moves that have been made by a tick. */
export const movesUpTo = (moves: string, tick: number): string[] => moves.split('_').filter((move) => parseInt(move) <= tick);

/** An answer has 40 frames. Asking for every 20th tick brings the next ones before they are needed. */
const stride = 20;

/** The frame of a tick; until it has arrived, the nearest one. */
export function useFrame(moves: string, tick: number): { frame?: Frame; isCurrent: boolean; problem: string } {
  const [held, setHeld] = useState<{ moves: string; frames: Frame[] }>({ moves, frames: [] });
  const [problem, setProblem] = useState('');
  const from = tick - (tick % stride);
  useEffect(() => {
    const ending = new AbortController();
    data<{ frames: Frame[] }>('frames?' + new URLSearchParams({ moves, from: String(from) }), ending.signal).then(
      ({ frames }) => (setHeld({ moves, frames }), setProblem('')),
      (error: Error) => !ending.signal.aborted && setProblem(error.message),
    );
    return () => ending.abort();
  }, [moves, from]);
  const frame = held.frames.find((one) => one.tick >= tick) ?? held.frames.at(-1);
  return { frame, isCurrent: held.moves === moves && frame?.tick === tick, problem };
}
