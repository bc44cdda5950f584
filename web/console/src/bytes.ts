/** Keys and values are bytes. Here they are strings with one character per byte, which can be compared and cut like the bytes themselves. */
export type Bytes = string;

export const fromBase64 = (text: string | undefined): Bytes => atob(text ?? '');
export const toBase64 = (bytes: Bytes): string => btoa(bytes);

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

export function toArray(bytes: Bytes): Uint8Array<ArrayBuffer> {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

export function fromText(text: string): Bytes {
  let bytes = '';
  for (const byte of encoder.encode(text)) bytes += String.fromCharCode(byte);
  return bytes;
}

/** The text, or null if the bytes are not UTF-8. */
export function toText(bytes: Bytes): string | null {
  try {
    return decoder.decode(toArray(bytes));
  } catch {
    return null;
  }
}

// Control characters, and those that turn the direction of writing around or take no room: they could hide what a key is.
const invisible = /[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

const escapeByte = (code: number): string => '\\x' + code.toString(16).padStart(2, '0');

const escape = (character: string): string => (character < '\u0100' ? escapeByte(character.charCodeAt(0)) : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** A value as it is shown: lines and tabs stay, and whatever else cannot be seen is escaped. */
export const showLines = (text: string): string => text.replace(invisible, (character) => ('\n\t'.includes(character) ? character : escape(character)));

/** The name of a user or role as it is shown. A page would also hide a blank at either end, or a second one in a row. */
export const showName = (name: string): string =>
  name.replaceAll('\\', escape).replace(invisible, escape).replace(/^ | $|(?<= ) /g, escape);

const longestKey = 1000;

/** A key as it is shown: text, with escapes for whatever cannot be seen. */
export function show(bytes: Bytes): string {
  if (bytes.length > longestKey) return `${show(bytes.slice(0, longestKey).replace(/[\xc0-\xff][\x80-\xbf]*$/, ''))}… (${size(bytes.length)})`;
  const text = toText(bytes);
  return text === null ? bytes.replace(/[^ -~]/g, escape) : text.replace(invisible, escape);
}

/** As `xxd` prints it. */
export function hexDump(bytes: Bytes, limit: number): string {
  const lines: string[] = [];
  for (let at = 0; at < Math.min(bytes.length, limit); at += 16) {
    const row = bytes.slice(at, at + 16);
    const hex = [...row].map((character) => character.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hex.padEnd(47)}  ${row.replace(/[^ -~]/g, '.')}`);
  }
  return lines.join('\n');
}

/** The end of the range that holds all keys with this prefix. "\0": there is no end. */
export function prefixEnd(prefix: Bytes): Bytes {
  for (let at = prefix.length - 1; at >= 0; at--) {
    const code = prefix.charCodeAt(at);
    if (code < 0xff) return prefix.slice(0, at) + String.fromCharCode(code + 1);
  }
  return '\0';
}

/** A word of a command for a POSIX shell. */
export function shellWord(bytes: Bytes): string {
  const text = toText(bytes);
  if (text === null || text.search(invisible) >= 0) {
    return "$'" + bytes.replace(/[^ -~]|['\\]/g, (character) => escapeByte(character.charCodeAt(0))) + "'";
  }
  return /^[\w\-./:=,@%+]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** An etcdctl command with keys or values, which may look like flags. */
export function etcdctl(command: string, words: Bytes[], flags = ''): string {
  // A shell cuts the word there, and a shorter prefix covers other keys.
  if (words.some((word) => word.includes('\0'))) return '# no command: a shell cannot pass a NUL byte';
  const quoted = words.map(shellWord);
  return ['etcdctl', command, ...(words.some((word) => word.startsWith('-')) ? [flags, '--', ...quoted] : [...quoted, flags])].filter(Boolean).join(' ');
}

export function size(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  const unit = bytes < 1024 ** 2 ? 1 : bytes < 1024 ** 3 ? 2 : 3;
  const value = bytes / 1024 ** unit;
  return `${value < 10 ? value.toFixed(1) : Math.round(value)} ${['', 'KiB', 'MiB', 'GiB'][unit]}`;
}
