/** Keeps the keyboard's focus where the user is. A browser drops it to the body when its element is removed, hidden or disabled. */

/** The element with the focus and its ancestors, each with its position among its siblings. */
let path: { element: HTMLElement; position: number }[] = [];

/** A control that was disabled with the focus on it, and the element that holds the focus until it is enabled again. */
let waiting: { control: HTMLElement; holder: HTMLElement } | null = null;

const isUsable = (element: Element): boolean => element.checkVisibility() && !element.matches(':disabled');

function isLost(): boolean {
  const [last, active] = [path[0]?.element, document.activeElement];
  return last !== undefined && !isUsable(last) && (active === last || active === document.body);
}

function remember(): void {
  path = [];
  for (let element = document.activeElement as HTMLElement; element?.parentElement; element = element.parentElement) {
    if (element === document.body) break;
    path.push({ element, position: [...element.parentElement.children].indexOf(element) });
  }
}

/** The element that has taken the place of the one with the focus. It is never a control, which a repeated Enter would press. */
function successor(): HTMLElement | undefined {
  const at = path.findIndex(({ element }) => isUsable(element));
  if (at < 1) return undefined;
  const parent = path[at].element;
  const child = (parent.children[path[at - 1].position] ?? parent.lastElementChild) as HTMLElement | null;
  return child && isUsable(child) && !child.matches('a, button, input, select, textarea') ? child : parent;
}

function repair(): void {
  if (waiting && document.activeElement === waiting.holder && isUsable(waiting.control)) {
    waiting.control.focus({ preventScroll: true });
  } else if (isLost()) {
    const [control, holder] = [path[0].element, successor()];
    if (holder) {
      if (!holder.hasAttribute('tabindex')) {
        holder.tabIndex = -1;
        holder.addEventListener('blur', () => document.hasFocus() && holder.removeAttribute('tabindex'), { once: true });
      }
      holder.focus({ preventScroll: true });
      waiting = { control, holder };
    }
  }
  remember();
}

export function keepFocusIn(root: HTMLElement): void {
  root.addEventListener('focusin', remember);
  new MutationObserver(repair).observe(root, { subtree: true, childList: true, attributeFilter: ['disabled', 'hidden'] });
}

/** As a `ref`: the element takes the focus when it appears. */
export const takeFocus = (element: HTMLElement | null): void => element?.focus();

/** As a `ref`: the element takes the focus if it appears while the one that had it goes. */
export function catchFocus(element: HTMLElement | null): void {
  if (isLost()) element?.focus({ preventScroll: true });
}
