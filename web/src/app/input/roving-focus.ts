// Roving tabindex: a list is a single Tab stop, and the arrow keys move the focus within it.

import { useState } from "preact/hooks";

/** `keys` identifies the rows, in order. `first` is the row that gets the focus initially. */
export function useRovingFocus(keys: string[], first: string | undefined) {
  const [last, setLast] = useState("");
  const stop = keys.includes(last) ? last : (first ?? keys[0]);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
    const at = stop === undefined ? -1 : keys.indexOf(stop);
    const steps: Record<string, number> = {
      ArrowUp: at - 1,
      ArrowDown: at + 1,
      Home: 0,
      End: keys.length - 1,
    };
    const to = keys[steps[event.key] ?? -1];
    if (!(event.key in steps)) return;
    event.preventDefault();
    event.stopPropagation();
    const row =
      to !== undefined && event.currentTarget instanceof Element
        ? event.currentTarget.querySelector(`[data-stop="${CSS.escape(to)}"]`)
        : null;
    if (row instanceof HTMLElement) row.focus();
  };
  const row = (key: string) => ({
    "data-stop": key,
    tabIndex: key === stop ? 0 : -1,
    onFocus: () => setLast(key),
  });
  return { onKeyDown, row };
}
