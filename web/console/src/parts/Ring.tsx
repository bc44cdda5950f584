/** Members in a circle: who leads, who votes for whom, who is cut off. */
export interface Node {
  id: string;
  name: string;
  role: 'Leader' | 'Follower' | 'Candidate' | 'PreCandidate' | 'down';
  term: number;
  note?: string;
}

export interface Line {
  from: string;
  to: string;
  kind: 'entries' | 'catching-up' | 'vote' | 'link';
}

export interface Message {
  from: string;
  to: string;
  kind: keyof typeof signs;
  /** Ticks since it left, and for the whole way. */
  age: number;
  ticks: number;
  lost: boolean;
}

interface Traffic {
  messages: Message[];
  tick: number;
  /** Milliseconds for a tick; 0 while time stands still. */
  pace: number;
}

const signs = { ask: '?', entry: '+', yes: '✓', no: '×', beat: '' };

const [width, height, radius, size] = [420, 300, 108, 31];

export function Ring({ nodes, lines, label, traffic }: { nodes: Node[]; lines: Line[]; label: string; traffic?: Traffic }) {
  const places = new Map(nodes.map((node, at) => [node.id, placeOf(at, nodes.length)]));
  return (
    <svg class="ring" viewBox={`0 0 ${width} ${height}`} role="img" aria-label={label}>
      <defs>
        <marker id="arrow" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto">
          <path d="M0 0 8 4 0 8z" />
        </marker>
      </defs>
      {lines.map(({ from, to, kind }) => {
        const [start, end] = shorten(places.get(from), places.get(to));
        return start && end && <line key={from + to + kind} class={kind} x1={start.x} y1={start.y} x2={end.x} y2={end.y} marker-end={kind === 'link' ? undefined : 'url(#arrow)'} />;
      })}
      {traffic?.messages
        .toSorted((left, right) => signs[left.kind].length - signs[right.kind].length)
        .map((message, at) => <Dot key={`${traffic.tick} ${at}`} message={message} pace={traffic.pace} places={places} />)}
      {nodes.map((node) => {
        const { x, y } = places.get(node.id)!;
        return (
          <g key={node.id} class={`node ${node.role}`}>
            <circle cx={x} cy={y} r={size} />
            <text x={x} y={y - 1} class="name">
              {node.name.length > 9 ? node.name.slice(0, 8) + '…' : node.name}
            </text>
            <text x={x} y={y + 14} class="term">
              {node.role === 'down' ? 'no answer' : `term ${node.term}`}
            </text>
            {node.note && <text x={x} y={y < height / 2 ? y - size - 4 : y + size + 13} class="note">{node.note}</text>}
          </g>
        );
      })}
    </svg>
  );
}

function Dot({ message: { from, to, kind, age, ticks, lost }, pace, places }: { message: Message; pace: number; places: Map<string, Place> }) {
  const [start, end] = shorten(places.get(from), places.get(to));
  if (!start || !end) return null;
  const angle = Math.atan2(end.y - start.y, end.x - start.x);
  const radius = kind === 'beat' ? 3.5 : 7.5;
  // A lost message gets half way. All keep to the right, so that those in opposite directions do not cover each other.
  const after = (time: number) => {
    const part = (age + time) / ticks / (lost ? 2 : 1);
    return `translate(${start.x + (end.x - start.x) * part - 6 * Math.sin(angle)}px, ${start.y + (end.y - start.y) * part + 6 * Math.cos(angle)}px)`;
  };
  return (
    <g class={`message ${kind}${lost ? ' lost' : ''}${pace ? ' moving' : ''}`} style={{ '--from': after(0), '--middle': after(0.4), '--to': after(1), '--pace': `${pace}ms` }}>
      <path d="M.6 -.8 1.8 0 .6 .8z" transform={`rotate(${(angle * 180) / Math.PI}) scale(${radius})`} />
      <circle r={radius} />
      <text y="4">{signs[kind]}</text>
    </g>
  );
}

interface Place {
  x: number;
  y: number;
}

function placeOf(at: number, count: number): Place {
  if (count === 1) return { x: width / 2, y: height / 2 };
  const angle = (2 * Math.PI * at) / count - Math.PI / 2;
  // The lowest point of a triangle or a pentagon is not as far from its centre as the highest.
  const middle = height / 2 + (count % 2 ? (radius * (1 - Math.cos(Math.PI / count))) / 2 : 0);
  return { x: width / 2 + 1.35 * radius * Math.cos(angle), y: middle + radius * Math.sin(angle) };
}

/** From edge to edge instead of from centre to centre. */
function shorten(from?: Place, to?: Place): [Place?, Place?] {
  if (!from || !to) return [];
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const [dx, dy] = [((to.x - from.x) / length) * (size + 5), ((to.y - from.y) / length) * (size + 5)];
  return [
    { x: from.x + dx, y: from.y + dy },
    { x: to.x - dx, y: to.y - dy },
  ];
}
