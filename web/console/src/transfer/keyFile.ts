/** Reads an export, or the output of `etcdctl get --prefix -w json`. One mistake rejects the whole file. */
import { type Bytes, show, size } from '../bytes';

export interface FileKey {
  key: Bytes;
  value: Bytes;
  /** It had a lease, which it cannot get again. */
  hadLease: boolean;
  /** The lease that it gets again. */
  lease?: string;
}

/** Browsers have no longer strings. */
const mostFileBytes = 500 << 20;
/** An export is three levels deep, and has seven values for each key. */
const mostDepth = 64;
const mostValues = 14_000_000;
const fields = ['key', 'value', 'lease', 'version', 'create_revision', 'mod_revision'];
const howTo = 'Export the keys here, or with: etcdctl get PREFIX --prefix -w json';

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null && !Array.isArray(value);

/** In the order of the keys. */
export async function readKeyFile(file: Blob): Promise<FileKey[]> {
  if (file.size > mostFileBytes) {
    throw new Error(`The file has ${size(file.size)}, and a browser can read ${size(mostFileBytes)}. Export longer prefixes, one by one.`);
  }
  const json = parse(await readText(file));
  if (!isObject(json) || !(Array.isArray(json.kvs) || (json.kvs === undefined && 'header' in json))) {
    throw new Error(`The file has no list "kvs". ${howTo}`);
  }
  if (json.more) throw new Error('The file has only the first of its keys ("more": true). Export them again without --limit.');
  const keys = ((json.kvs ?? []) as unknown[]).map(readKey).sort((left, right) => (left.key < right.key ? -1 : 1));
  if (keys.length === 0) throw new Error('The file has no keys.');
  const twice = keys.find((one, at) => one.key === keys[at + 1]?.key);
  if (twice) throw new Error(`The key ${show(twice.key)} is in the file twice. Remove one of the two.`);
  return keys;
}

/** Unlike `file.text()`, this reader honours the byte order mark of the UTF-16 that Windows PowerShell writes. */
function readText(file: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result as string);
    reader.onerror = () => reject(reader.error ?? new Error('The file cannot be read.'));
    reader.readAsText(file);
  });
}

function parse(text: string): unknown {
  if (text.trim() === '') throw new Error(`The file is empty. ${howTo}`);
  checkShape(text);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`The file is not JSON, or it is cut off (${(error as Error).message}). ${howTo}`);
  }
}

/** Counts before `JSON.parse` builds an object for each value, which would end the tab. */
function checkShape(text: string): void {
  let depth = 0;
  let values = 0;
  let isQuoted = false;
  for (let at = 0; at < text.length; at++) {
    const letter = text[at];
    if (letter === '"') isQuoted = !isQuoted;
    else if (isQuoted) at += letter === '\\' ? 1 : 0;
    else if (letter === '}' || letter === ']') depth--;
    else if (letter === '{' || letter === '[' || letter === ',') {
      if (letter !== ',' && ++depth > mostDepth) throw new Error(`The file is nested more than ${mostDepth} deep. ${howTo}`);
      if (++values > mostValues) throw new Error('The file has more than 14 million values. Export longer prefixes, one by one.');
    }
  }
}

function readKey(entry: unknown, at: number): FileKey {
  const where = `Entry ${at + 1} of "kvs"`;
  if (!isObject(entry) || !entry.key) throw new Error(`${where} has no "key".`);
  // A misspelled "value" would empty the key.
  const unknown = Object.keys(entry).find((name) => !fields.includes(name));
  if (unknown !== undefined) throw new Error(`${where} has the field "${unknown.slice(0, 40)}". Known are: ${fields.join(', ')}.`);
  const bytesOf = (name: string): Bytes => {
    const text = entry[name] ?? '';
    const bytes = typeof text === 'string' ? strictBase64(text) : null;
    if (bytes !== null) return bytes;
    throw new Error(`${where}: the ${name} ${JSON.stringify(text).slice(0, 40)} is not base64. Encode it with: base64 -w0`);
  };
  return { key: bytesOf('key'), value: bytesOf('value'), hadLease: Boolean(entry.lease) && entry.lease !== '0' };
}

/** `atob` alone takes most plain words for base64. */
function strictBase64(text: string): Bytes | null {
  try {
    const bytes = atob(text);
    return btoa(bytes) === text ? bytes : null;
  } catch {
    return null;
  }
}
