import { diffLines } from 'diff';
import { dump } from 'js-yaml';
import { useMemo } from 'preact/hooks';
import { type Bytes, hexDump, showLines, toText } from '../../bytes';
import { indentJson, isJson, jsonAsYaml } from '../../json';
import { decode, isKubernetes } from '../../kubernetes';

/** More than this is cut: nobody reads it, and browsers slow down. */
const mostShown = 200_000;

export type View = 'text' | 'json' | 'yaml' | 'hex';

/** What a value can be shown as, the best first. */
export function viewsOf(value: Bytes): Partial<Record<View, string>> {
  const hex = hexDump(value, mostShown / 4);
  if (isKubernetes(value)) {
    const object = decode(value);
    if (object) return { yaml: dump(object, { skipInvalid: true }), json: JSON.stringify(object, null, 2), hex };
  }
  const text = toText(value);
  if (text === null) return { hex };
  if (!isJson(text)) return { text, hex };
  const yaml = text.length > mostShown ? undefined : jsonAsYaml(text);
  return { json: indentJson(text, mostShown), ...(yaml && { yaml }), text, hex };
}

export function Text({ text }: { text: string }) {
  return (
    <>
      <pre tabIndex={0}>{showLines(text.slice(0, mostShown)) || <span class="faint">(empty)</span>}</pre>
      {text.length > mostShown && <p class="faint">Only the beginning is shown. The command below prints all of it.</p>}
    </>
  );
}

export function Difference({ from, to, fromTitle, toTitle }: { from: Bytes; to: Bytes; fromTitle: string; toTitle: string }) {
  const parts = useMemo(() => {
    const [left, right] = [viewsOf(from), viewsOf(to)];
    // YAML does not show a change of white space or of an escape.
    const view = (['yaml', 'json', 'text'] as const).find((one) => one in left && one in right && left[one] !== right[one]);
    const [before, after] = [left, right].map((views) => showLines((views[view ?? 'text'] ?? views.hex!).slice(0, mostShown)));
    return diffLines(before, after, { timeout: 500 });
  }, [from, to]);
  return (
    <>
      <p class="faint">− {fromTitle}, + {toTitle}</p>
      <pre tabIndex={0} class="difference" aria-label={`Difference between ${fromTitle} and ${toTitle}`}>
        {parts?.map((part, at) => {
          const sign = part.added ? '+ ' : part.removed ? '- ' : '  ';
          const text = part.value.replace(/\n$/, '').replace(/^/gm, sign) + '\n';
          return part.added ? <ins key={at}>{text}</ins> : part.removed ? <del key={at}>{text}</del> : <span key={at}>{text}</span>;
        }) ?? 'The two values differ too much to compare them here.'}
        {Math.max(from.length, to.length) > mostShown / 5 && <span class="faint">Of large values, only the beginning is compared.</span>}
      </pre>
    </>
  );
}
