/** What went wrong, if anything did. */
export function Problem({ text }: { text?: string | false }) {
  return text ? <p class="problem" role="alert">{text}</p> : null;
}
