import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { etcdctl, size } from '../../bytes';
import type { KeyValue } from '../../keys';
import { leaseHex } from '../../leases';
import { Command } from '../../parts/Command';
import { Link, href } from '../../router';
import { Difference, Text, type View, viewsOf } from './Value';

const titles: Record<View | 'changes', string> = { text: 'Text', json: 'JSON', yaml: 'YAML', hex: 'Hex', changes: 'Difference' };

const titleOf = ({ version, modified }: KeyValue): string => `${version}, revision ${modified}`;

const nameOf = ({ modified }: KeyValue): string => `revision ${modified}`;

interface Props {
  versions: KeyValue[];
  shown: KeyValue;
  /** The revision of the current version; 0 if the key does not exist. */
  current: number;
  onChoose: (revision: number) => void;
}

/** One version of a key, and its difference from another. */
export function Version({ versions, shown, current, onChoose }: Props) {
  // 0: the version before the one that is shown.
  const [compared, setCompared] = useState(0);
  const [wanted, setWanted] = useState<View | 'changes' | null>(null);
  const others = versions.filter((version) => version.modified !== shown.modified);
  const before = others.find((version) => version.modified === compared) ?? others.find((version) => version.modified < shown.modified);
  const views = useMemo(() => viewsOf(shown.value), [shown.value]);
  const choices = [...(Object.keys(views) as View[]), ...(before ? ['changes' as const] : [])];
  const view = wanted && choices.includes(wanted) ? wanted : choices[0];
  const lease = shown.lease && leaseHex(shown.lease);
  // An old version may be compacted, and then only the history has it.
  const oldCommand = etcdctl('history', [shown.key], `--rev=${shown.modified} --limit=1 -w json`);
  return (
    <>
      <dl class="facts">
        <Fact name="Version">
          {versions.length > 1 ? (
            <select value={shown.modified} onChange={(event) => onChoose(Number(event.currentTarget.value))} aria-label="Version">
              {versions.map((version) => (
                <option key={version.modified} value={version.modified}>
                  {titleOf(version)}
                  {version.modified === current && ' (current)'}
                </option>
              ))}
            </select>
          ) : (
            shown.version
          )}
        </Fact>
        {view === 'changes' && before && (
          <Fact name="Compared with version">
            <select value={before.modified} onChange={(event) => setCompared(Number(event.currentTarget.value))} aria-label="Compared with">
              {others.map((version) => (
                <option key={version.modified} value={version.modified}>{titleOf(version)}</option>
              ))}
            </select>
          </Fact>
        )}
        <Fact name="Modified in revision">{shown.modified}</Fact>
        <Fact name="Created in revision">{shown.created}</Fact>
        <Fact name="Size">{size(shown.value.length)}</Fact>
        {lease && <Fact name="Lease"><Link to={href('leases', { lease })}>{lease}</Link></Fact>}
      </dl>
      <div class="choice" role="group" aria-label="Show as">
        {choices.map((one) => (
          <button type="button" key={one} aria-pressed={one === view} onClick={() => setWanted(one)}>
            {titles[one]}
          </button>
        ))}
      </div>
      {view === 'changes' ? (
        <Difference from={before!.value} to={shown.value} fromTitle={nameOf(before!)} toTitle={nameOf(shown)} />
      ) : (
        <Text text={views[view] ?? ''} />
      )}
      <Command text={shown.modified === current ? etcdctl('get', [shown.key]) : oldCommand} />
    </>
  );
}

function Fact({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}
