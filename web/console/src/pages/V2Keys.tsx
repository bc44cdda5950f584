import { useState } from 'preact/hooks';
import { callV2 } from '../api';
import { fromText, shellWord, show, showLines } from '../bytes';
import { Command } from '../parts/Command';
import { useReading } from '../reading';
import { Link, href } from '../router';

interface Node {
  key?: string;
  dir?: boolean;
  value?: string;
  ttl?: number;
  modifiedIndex?: number;
  createdIndex?: number;
  nodes?: Node[];
}

const pageSize = 100;

const at = (path: string) => href('keys', { api: 'v2', path });

/** Keys of the v2 API, which has a store of its own. Another path needs another `key`. */
export function V2Keys({ path }: { path: string }) {
  const { found: node, problem } = useReading(async (signal) => (await callV2<{ node: Node }>(path, { signal })).node);
  const [most, setMost] = useState(pageSize);

  const parent = path.slice(0, path.lastIndexOf('/')) || '/';
  const nodes = [...(node?.nodes ?? [])].sort((left, right) => (left.key! < right.key! ? -1 : 1));
  return (
    <section class="tree v2 card" aria-label="Keys of the v2 API">
      <p class="path">
        {path !== '/' && (
          <Link to={at(parent)} class="up" aria-label={`Up to ${parent}`}>
            ↑
          </Link>
        )}
        <code>{show(fromText(path))}</code>
      </p>
      {problem ? (
        <p class="problem">{problem === '404 page not found' ? 'This member does not serve the v2 API (--enable-v2).' : problem}</p>
      ) : !node ? (
        <p class="empty">Reading…</p>
      ) : node.value !== undefined ? (
        <>
          <dl class="facts">
            <div>
              <dt>Modified at index</dt>
              <dd>{node.modifiedIndex}</dd>
            </div>
            <div>
              <dt>Created at index</dt>
              <dd>{node.createdIndex}</dd>
            </div>
            {node.ttl !== undefined && (
              <div>
                <dt>Seconds left</dt>
                <dd>{node.ttl}</dd>
              </div>
            )}
          </dl>
          <pre tabIndex={0}>{showLines(node.value)}</pre>
        </>
      ) : nodes.length === 0 ? (
        <p class="empty">There are no v2 keys here.</p>
      ) : (
        <ul class="entries">
          {nodes.slice(0, most).map((one) => (
            <li key={one.key}>
              <Link to={at(one.key!)} class={one.dir ? 'folder' : 'key'}>
                {show(fromText(one.key!.slice(one.key!.lastIndexOf('/') + 1)))}
              </Link>
            </li>
          ))}
        </ul>
      )}
      {nodes.length > most && (
        <button type="button" class="more" onClick={() => setMost(most + pageSize)}>
          Show more
        </button>
      )}
      <Command text={`ETCDCTL_API=2 etcdctl ${node?.value === undefined ? 'ls' : 'get'} ${shellWord(fromText(path))}`} />
    </section>
  );
}
