// Everything that opens over the page: a dialog, which keeps the keys to itself and gives the focus back. Its close
// button, Escape, Back and a click outside all close it.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { useBack } from "../input/back-button";
import { Icon } from "./icon";

interface Props {
  /** What it is, for those who don't see it. */
  name: string;
  /** How it looks: `drawer`, `card`, `jump`. */
  variant: string;
  /** The place of what it belongs to: it opens beside that, if there is room. */
  beside?: DOMRect | undefined;
  role?: "alertdialog";
  /** Whether Back leaves the app instead of closing this. */
  isHome?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

export function Dialog({ name, variant, beside, role, isHome = false, onClose, children }: Props) {
  const ref = useRef<HTMLDialogElement>(null);
  const isBackdropPress = useRef(false);
  useBack(isHome ? null : onClose);
  useLayoutEffect(() => {
    const dialog = ref.current;
    if (!dialog) return;
    dialog.showModal();
    // Not a field of a card: on a phone its keyboard would cover the card.
    if (variant === "card") dialog.focus();
    if (beside) place(dialog, beside);
    const sizes = new ResizeObserver(() => keepIn(dialog));
    sizes.observe(dialog);
    return () => {
      sizes.disconnect();
      dialog.close();
      // If the focus was in a field that is gone, Chromium leaves the cursor there when it gives the focus back, and
      // typing does nothing.
      const { activeElement: back } = document;
      if (back instanceof HTMLTextAreaElement) {
        back.blur();
        back.focus();
      }
    };
  }, []);
  // What had the focus may be gone, like a form that is done.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) ref.current?.focus();
  });
  return (
    <dialog
      ref={ref}
      class={`sheet ${variant}`}
      role={role}
      aria-label={name}
      tabIndex={-1}
      // The browser would close it a moment before it says so, and what is typed in between would go nowhere.
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      // This is also called after this one is gone, when another may be open.
      onClose={(event) => event.currentTarget.isConnected && onClose()}
      // The click must begin and end beside it: somebody who selects a text may let go outside.
      onPointerDown={(event) => (isBackdropPress.current = event.target === event.currentTarget)}
      onClick={(event) => isBackdropPress.current && event.target === event.currentTarget && onClose()}
    >
      <div class="inside">{children}</div>
      {/* Last, so that the focus starts on the content. */}
      <button type="button" class="close" aria-label="Close" onClick={onClose}>
        <Icon name="close" />
      </button>
    </dialog>
  );
}

/** What stays free around it. */
const EDGE = 8;

/** Below or above what it belongs to, within the window. In a narrow window the style sheet puts it at the foot. */
function place(dialog: HTMLDialogElement, at: DOMRect) {
  const { width, height } = dialog.getBoundingClientRect();
  const below = at.bottom + 6;
  const top = below + height + EDGE < innerHeight ? below : Math.max(EDGE, at.top - height - 6);
  const left = Math.max(EDGE, Math.min(at.left, innerWidth - width - EDGE));
  dialog.style.setProperty("--top", `${String(top)}px`);
  dialog.style.setProperty("--left", `${String(left)}px`);
}

/** Moves it up if something that was unfolded in it leads out of the window. */
function keepIn(dialog: HTMLDialogElement) {
  const { top, bottom } = dialog.getBoundingClientRect();
  const over = bottom + EDGE - innerHeight;
  if (over > 0) dialog.style.setProperty("--top", `${String(Math.max(EDGE, top - over))}px`);
}
