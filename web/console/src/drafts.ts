/** Values that were typed and not saved. They are only in the tab's memory, because they may be secrets. */
import type { Bytes } from './bytes';
import { keptForUser, useKept } from './kept';
import type { KeyValue } from './keys';

export interface Draft {
  text: string;
  /** The version that is edited: one that arrives meanwhile must not be overwritten. */
  seen: KeyValue | null;
  /** What was typed as the name of a new key. */
  name?: string;
  /** A save got no response, and may have been made. */
  isInDoubt?: boolean;
}

/** Stands for the draft of the dialog "New key". No key is empty. */
export const newKey: Bytes = '';

const drafts = keptForUser<ReadonlyMap<Bytes, Draft>>(new Map());

export const useDrafts = (): ReadonlyMap<Bytes, Draft> => useKept(drafts);

export const keepDraft = (key: Bytes, draft: Draft): void => drafts.set(new Map(drafts.get()).set(key, draft));

export const dropDraft = (key: Bytes): void => drafts.set(new Map([...drafts.get()].filter(([other]) => other !== key)));

/** Changes a draft, unless it was dropped meanwhile. */
export function amendDraft(key: Bytes, amend: (draft: Draft) => Draft | null): void {
  const draft = drafts.get().get(key);
  if (!draft) return;
  const amended = amend(draft);
  if (amended) keepDraft(key, amended);
  else dropDraft(key);
}

addEventListener('beforeunload', (event) => {
  if (drafts.all().some((ofUser) => ofUser.size > 0)) event.preventDefault();
});
