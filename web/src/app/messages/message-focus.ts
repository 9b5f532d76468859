// Keyboard access to a list of messages. The list is one Tab stop, and the arrow keys move from message to message.

const rowsOf = (list: Element) => [...list.querySelectorAll<HTMLElement>(".message")];

/** Focuses the lowest message that is on screen. */
export function focusLastVisible(list: Element): void {
  const { bottom } = list.getBoundingClientRect();
  rowsOf(list)
    .findLast((row) => row.getBoundingClientRect().top < bottom)
    ?.focus();
}

/** Handles the Up and Down keys in a list of messages. */
export function moveMessageFocus(event: KeyboardEvent): void {
  const { key, target, currentTarget: list } = event;
  if (key !== "ArrowUp" && key !== "ArrowDown") return;
  if (event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
  if (!(list instanceof Element && target instanceof Element && list.contains(target))) return;
  // They change a player's volume, and move within an app's field.
  if (target.matches("audio, input, textarea, select")) return;
  event.preventDefault();
  const rows = rowsOf(list);
  const at = rows.findIndex((row) => row.contains(target));
  if (at < 0) {
    focusLastVisible(list);
    return;
  }
  const next = rows[at + (key === "ArrowUp" ? -1 : 1)];
  next?.focus({ preventScroll: true });
  next?.scrollIntoView({ block: "nearest" });
}

/** The arrow keys move through the buttons of a menu or a toolbar. */
export function moveButtonFocus(event: KeyboardEvent): void {
  const steps: Record<string, number> = { ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1 };
  const step = steps[event.key];
  if (step === undefined || !(event.currentTarget instanceof Element)) return;
  event.preventDefault();
  const buttons = [...event.currentTarget.querySelectorAll("button")];
  buttons.at((buttons.findIndex((button) => button === event.target) + step) % buttons.length)?.focus();
}
