/** Objects that Kubernetes stores: `k8s\0`, then a protobuf message with their type and the object itself. */
import { type Bytes, toBase64, toText } from './bytes';
import { type Type, types } from './kubernetesTypes';

type Field = [number: number, value: bigint | Bytes];

const magic = 'k8s\0';

export const isKubernetes = (value: Bytes): boolean => value.startsWith(magic);

/** The fields of a message; null if it is not one. */
function fields(message: Bytes): Field[] | null {
  const found: Field[] = [];
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; at < message.length && shift < 70n; shift += 7n) {
      const byte = message.charCodeAt(at++);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new RangeError();
  };
  try {
    while (at < message.length) {
      const tag = Number(varint());
      const number = tag >> 3;
      const length = [0, 8, -1, 0, 0, 4][tag & 7];
      if (number < 1 || length === undefined || (tag & 7) === 3 || (tag & 7) === 4) return null;
      if (length === 0) {
        found.push([number, varint()]);
        continue;
      }
      const end = (length > 0 ? length : Number(varint())) + at;
      if (end > message.length) return null;
      found.push([number, message.slice(at, end)]);
      at = end;
    }
    return found;
  } catch {
    return null;
  }
}

const valueOf = (all: Field[], number: number): Field[1] => all.find((field) => field[0] === number)?.[1] ?? '';
const inside = (value: Field[1]): Field[] => fields(String(value)) ?? [];
const text = (value: Field[1]): string => toText(String(value)) ?? '';

const deepest = 20;

/** A field whose type is not known: text if it reads like text, else a message if it can be one. */
function guess(value: Field[1], depth: number): unknown {
  if (typeof value === 'bigint') {
    const signed = BigInt.asIntN(64, value);
    return Number.isSafeInteger(Number(signed)) ? Number(signed) : String(signed);
  }
  const string = toText(value);
  if (string !== null && !/[\u0000-\u0008\u000e-\u001f]/.test(string)) return string;
  const inner = depth < deepest ? fields(value) : null;
  return inner ? objectOf(inner, undefined, depth + 1) : `${value.length} bytes`;
}

function read(value: Field[1], type: string, depth: number): unknown {
  if (type === '') return guess(value, depth);
  if (type === 'bool') return value !== 0n;
  if (type === 'base64') return toBase64(String(value));
  const all = inside(value);
  if (type === 'time') return new Date(Number(valueOf(all, 1)) * 1000).toJSON()?.replace('.000', '');
  if (type === 'wrapped') return text(valueOf(all, 1));
  if (type === 'intOrString') return guess(valueOf(all, valueOf(all, 1) ? 3 : 2), depth);
  return objectOf(all, types.get(type), depth + 1);
}

function objectOf(all: Field[], known: Type | undefined, depth: number): Record<string, unknown> {
  const byNumber = new Map<number, Field[1][]>();
  for (const [number, value] of all) {
    if (!byNumber.has(number)) byNumber.set(number, []);
    byNumber.get(number)!.push(value);
  }
  const object: Record<string, unknown> = {};
  for (const [number, values] of byNumber) {
    const { name, type } = known?.get(number) ?? { name: `field ${number}`, type: values.length > 1 ? '[]' : '' };
    if (type.startsWith('[]')) object[name] = values.map((value) => read(value, type.slice(2), depth));
    else if (type.startsWith('{}')) object[name] = Object.fromEntries(values.map(inside).map((entry) => [text(valueOf(entry, 1)), read(valueOf(entry, 2), type.slice(2), depth)]));
    // Kubernetes writes unset strings as empty ones.
    else if (values[0] !== '') object[name] = read(values[0], type, depth);
  }
  return object;
}

/** Fields by name as far as the type is known, the rest by number. Null if it cannot be read. */
export function decode(value: Bytes): object | null {
  const envelope = fields(value.slice(magic.length));
  const object = envelope && fields(String(valueOf(envelope, 2)));
  if (!envelope || !object) return null;
  const [apiVersion, kind] = [1, 2].map((number) => text(valueOf(inside(valueOf(envelope, 1)), number)));
  return { apiVersion, kind, ...objectOf(object, types.get(`${apiVersion} ${kind}`) ?? types.get('Object'), 0) };
}
