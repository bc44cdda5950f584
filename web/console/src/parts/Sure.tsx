import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { takeFocus } from '../focus';

interface Props {
  /** Of the button that makes the change. */
  title: string;
  /** Of the button that leaves everything as it is. */
  wayBack: string;
  onSure: () => Promise<void>;
  onBack: () => void;
  children: ComponentChildren;
}

/** The question before a change. The focus is on the way back, so that a repeated Enter changes nothing. */
export function Sure({ title, wayBack, onSure, onBack, children }: Props) {
  const [isBusy, setBusy] = useState(false);
  const make = () => {
    setBusy(true);
    void onSure().finally(() => setBusy(false));
  };
  return (
    <div class="sure">
      {children}
      <button type="button" class="danger" disabled={isBusy} onClick={make}>{title}</button>
      <button type="button" ref={takeFocus} disabled={isBusy} onClick={onBack}>{wayBack}</button>
    </div>
  );
}
