/** Addresses of pages: each can be sent to a colleague. */
import type { ComponentChildren } from 'preact';
import { useShared } from './shared';

const root = '/console/';

export interface Address {
  page: string;
  query: URLSearchParams;
}

const read = (): Address => ({ page: location.pathname.slice(root.length).replace(/\/$/, ''), query: new URLSearchParams(location.search) });

function onNavigation(listener: () => void): () => void {
  addEventListener('popstate', listener);
  return () => removeEventListener('popstate', listener);
}

export const useAddress = (): Address => useShared(read, onNavigation);

export function href(page: string, query: Record<string, string | undefined> = {}): string {
  const set = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined && entry[1] !== '');
  return root + page + (set.length ? '?' + new URLSearchParams(set) : '');
}

export function go(target: string, replace = false): void {
  history[replace ? 'replaceState' : 'pushState'](null, '', target);
  dispatchEvent(new PopStateEvent('popstate'));
}

interface LinkProps {
  to: string;
  children: ComponentChildren;
  class?: string;
  title?: string;
  'aria-current'?: 'page' | 'true';
  'aria-label'?: string;
}

export function Link({ to, children, ...rest }: LinkProps) {
  const onClick = (event: MouseEvent) => {
    if (event.button || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    go(to);
  };
  return (
    <a href={to} onClick={onClick} {...rest}>
      {children}
    </a>
  );
}
