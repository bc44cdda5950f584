/** Keys in the address of a page. */
import { type Bytes, fromBase64, fromText, toBase64, toText } from './bytes';
import { href } from './router';

/** In addresses, keys are text if they are UTF-8. */
const write = (bytes: Bytes | undefined): string | undefined =>
  (bytes === undefined ? undefined : (toText(bytes)?.replace(/^~/, '~~') ?? '~' + toBase64(bytes)));
export const keyIn = (text: string | null): Bytes | undefined => {
  if (text === null) return undefined;
  if (!text.startsWith('~') || text.startsWith('~~')) return fromText(text.replace(/^~~/, '~'));
  try {
    return fromBase64(text.slice(1));
  } catch {
    return fromText(text);
  }
};

export interface Filter {
  text: string;
  inValues: boolean;
}

export const filterIn = (query: URLSearchParams): Filter => ({ text: query.get('find') ?? '', inValues: query.get('in') === 'values' });

export const keysAt = (prefix: Bytes, key?: Bytes, filter?: Filter): string =>
  href('keys', { prefix: write(prefix), key: write(key), find: filter?.text, in: filter?.inValues ? 'values' : undefined });

/** A key, beside the list of its folder. */
export const keyAt = (key: Bytes): string => keysAt(key.slice(0, key.lastIndexOf('/') + 1), key);

export const historyAt = (prefix: Bytes): string => href('keys', { prefix: write(prefix), show: 'history' });
