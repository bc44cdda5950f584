/** JSON as it is stored. A parsed object would lose the order of fields, duplicate fields, escapes and the spelling of numbers. */
import { DUMP_SCHEMA, type Node, jsToAst, present } from 'js-yaml';

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const opens = (text: string) => text === '{' || text === '[';
const closes = (text: string) => text === '}' || text === ']';

/** Deeper values get no YAML, which is written by recursion. */
const mostDepth = 100;

/** Why the text is not JSON, in the browser's words; null if it is. */
export function jsonProblem(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

export const beginsLikeJson = (text: string): boolean => /^\s*[{[]/.test(text);

/** An object or an array. */
export const isJson = (text: string): boolean => beginsLikeJson(text) && jsonProblem(text) === null;

/** Changes nothing but the white space between the tokens of valid JSON. Stops after `most` characters. */
export function indentJson(text: string, most: number): string {
  let [output, previous, depth] = ['', '', 0];
  for (const [next] of text.matchAll(token)) {
    if (output.length > most) break;
    if (closes(next)) depth--;
    const startsLine = previous === ',' || opens(previous) !== closes(next);
    output += (startsLine ? '\n' + '  '.repeat(depth) : previous === ':' ? ' ' : '') + next;
    if (opens(next)) depth++;
    previous = next;
  }
  return output;
}

/** Valid JSON as YAML, with the same fields and numbers; undefined if it is nested too deeply. */
export function jsonAsYaml(text: string): string | undefined {
  const tokens = (text.match(token) ?? []).filter((one) => one !== ',' && one !== ':');
  let [at, depth] = [0, 0];
  if (tokens.some((one) => (depth += opens(one) ? 1 : closes(one) ? -1 : 0) > mostDepth)) return undefined;
  const nodeOf = (value: unknown) => jsToAst(value, DUMP_SCHEMA)[0].contents!;
  const read = (): Node => {
    const first = tokens[at++];
    if (first.startsWith('"')) return nodeOf(JSON.parse(first));
    if (!opens(first)) {
      // The tag that a reader of YAML gives to this spelling; any other would be written out.
      return { ...nodeOf(/^[tfn]/.test(first) ? JSON.parse(first) : /[.eE]/.test(first) ? 0.5 : 0), value: first } as Node;
    }
    const items = [];
    while (!closes(tokens[at])) items.push(first === '{' ? { key: read(), value: read() } : read());
    at++;
    return { ...nodeOf(first === '{' ? {} : []), items } as Node;
  };
  return present([{ contents: read(), directives: [] }], { schema: DUMP_SCHEMA });
}
