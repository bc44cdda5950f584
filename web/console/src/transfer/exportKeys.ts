/** Writes the keys of a prefix as `etcdctl get --prefix -w json` does. */
import type { Bytes } from '../bytes';
import { type Page, pagesOf } from '../prefix';
import { spanOf } from '../spans';
import { Download } from './download';

/** The gateway quotes its numbers, and etcdctl does not. They stay text here, because JavaScript would round IDs. */
function objectOf<T>(source: T, names: (keyof T & string)[]): string {
  const fields = names.filter((name) => source[name] && source[name] !== '0');
  return `{${fields.map((name) => (name === 'key' || name === 'value' ? `"${name}":"${source[name]}"` : `"${name}":${source[name]}`))}}`;
}

export async function exportKeys(prefix: Bytes, onProgress: (done: number, total: number) => void, signal: AbortSignal) {
  const file = new Download();
  let first: Page | undefined;
  let count = 0;
  try {
    for await (const page of pagesOf({ span: spanOf(prefix), isOneRevision: true }, signal)) {
      if (!first) file.add(`{"header":${objectOf(page.header, ['cluster_id', 'member_id', 'revision', 'raft_term'])},"kvs":[`);
      first ??= page;
      const kvs = page.kvs.map((one) => objectOf(one, ['key', 'create_revision', 'mod_revision', 'version', 'value', 'lease']));
      if (kvs.length > 0) file.add((count > 0 ? ',' : '') + kvs.join(','));
      count += kvs.length;
      onProgress(count, Number(first.count ?? 0));
    }
  } catch (error) {
    if (!/compacted/.test((error as Error).message)) throw error;
    throw new Error(`revision ${first?.header.revision} was compacted during the export; try again`);
  }
  if (count === 0) throw new Error('there are no such keys');
  file.add(`],"count":${count}}\n`);
  const { revision } = first!.header;
  const name = ['etcd', ...(prefix.slice(0, 60).match(/[A-Za-z0-9]+/g) ?? []), 'revision', revision].join('-') + '.json';
  return { name, count, revision, bytes: await file.save(name) };
}
