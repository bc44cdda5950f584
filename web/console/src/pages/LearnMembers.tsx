import { useState } from 'preact/hooks';
import type { Frame, MoveKind, PlayMember } from '../playground';

interface Props {
  frame: Frame;
  longestValue: number;
  isDisabled: boolean;
  onMove: (kind: MoveKind, ...words: string[]) => void;
}

const termColors = 4;
const titles: Record<MoveKind, string> = { propose: 'Propose', stop: 'Stop', start: 'Start', cut: 'Cut', heal: 'Heal', slow: 'Slow', fast: 'Fast', timeout: 'Time out' };

const movesOf = (member: PlayMember): MoveKind[] => ['propose', member.role === 'down' ? 'start' : 'stop', member.cut ? 'heal' : 'cut', member.slow ? 'fast' : 'slow', 'timeout'];

/** The log of each member, and what a visitor can do to it. */
export function LearnMembers({ frame, longestValue, isDisabled, onMove }: Props) {
  const [typed, setTyped] = useState('');
  const [proposals, setProposals] = useState(0);
  const suggested = `v${(proposals % 99) + 1}`;
  const make = (kind: MoveKind, member: string) => {
    if (kind !== 'propose') return onMove(kind, member);
    onMove(kind, member, typed || suggested);
    setProposals(proposals + 1);
    setTyped('');
  };
  return (
    <section aria-label="Members and their logs">
      <ul class="card players">
        {frame.members.map((member) => (
          <li key={member.name}>
            <div>
              <b>{member.name}</b> <span class={`role ${member.role.toLowerCase()}`}>{member.role === 'down' ? 'stopped' : member.role.toLowerCase()}</span>{' '}
              {member.vote && <small class="faint">voted {member.vote}</small>}
            </div>
            <ol aria-label={`Log of ${member.name}`}>
              {member.log.map(({ term, value }, at) => {
                const index = frame.firstIndex + at;
                const state = index <= member.committed ? 'committed' : 'stored';
                return (
                  <li key={index} class={`logged term${term % termColors} ${state}`} title={`entry ${index} of term ${term}, ${state}`}>
                    {value || '–'}
                    <small>{index}·t{term}</small>
                    <span class="hidden">{state}</span>
                  </li>
                );
              })}
            </ol>
            <div class="choice" role="group" aria-label={`Member ${member.name}`}>
              {/* By place, so that the focus stays when Stop becomes Start. */}
              {movesOf(member).map((kind, place) => (
                <button type="button" key={place} disabled={isDisabled || (kind === 'timeout' && (member.role === 'down' || member.role === 'Leader'))} onClick={() => make(kind, member.name)}>
                  {titles[kind]}
                </button>
              ))}
            </div>
          </li>
        ))}
      </ul>
      <div class="legend">
        <i class="cell stored" /> stored <i class="cell applied" /> committed
        <span>(2·t1 is entry 2, of term 1; a new leader's first entry is empty)</span>
        <label class="proposal">
          Value to propose
          <input value={typed} placeholder={suggested} maxLength={longestValue} onInput={({ currentTarget: box }) => setTyped((box.value = box.value.replace(/[^a-z\d]/gi, '')))} autocapitalize="off" />
        </label>
      </div>
    </section>
  );
}
