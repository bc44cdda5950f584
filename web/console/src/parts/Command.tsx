import { useState } from 'preact/hooks';

const mostShown = 1000;

/** A command that can be copied. */
export function Command({ text, where }: { text: string; where?: string }) {
  const [copied, setCopied] = useState(false);
  const shown = text.length > mostShown && navigator.clipboard ? text.slice(0, mostShown) + '…' : text;
  const copy = async () => {
    // Browsers have a clipboard for pages over TLS and on this machine alone. Elsewhere the text is selected instead.
    await navigator.clipboard?.writeText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };
  return (
    <div class="command">
      {where && <span class="where">on {where}</span>}
      <code>{shown}</code>
      {navigator.clipboard && (
        <button type="button" onClick={copy} aria-label={`Copy the command ${shown}`}>
          {copied ? 'copied' : 'copy'}
        </button>
      )}
    </div>
  );
}
