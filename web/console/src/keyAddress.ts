/** Keys in the address of a page. */
import { type Bytes, fromBase64, fromText, toBase64, toText } from './bytes';
import { href } from './router';

/** In addresses, keys are text if they are UTF-8. */
const write = (bytes: Bytes | undefined): string | undefined => (bytes === undefined ? undefined : (toText(bytes)?.replace(/^~/, '~~') ?? '~' + toBase64(bytes)));
export const keyIn = (text: string | null): Bytes | undefined => {
  if (text === null) return undefined;
  if (!text.startsWith('~') || text.startsWith('~~')) return fromText(text.replace(/^~~/, '~'));
  try {
    return fromBase64(text.slice(1));
  } catch {
    return fromText(text);
  }
};

export const keysAt = (prefix: Bytes, key?: Bytes): string => href('keys', { prefix: write(prefix), key: write(key) });
