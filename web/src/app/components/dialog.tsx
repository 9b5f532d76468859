// The modal dialog that all overlays use. It traps the focus and restores it afterwards. The close button, Escape, Back
// and a click on the backdrop all close it. That click is ignored once the user has written something.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { t } from "../../i18n";
import { router } from "../routing/router";
import { Failures } from "./failures";
import { Icon } from "./icon";

/** A field whose text the user would miss, unlike that of a search. */
const TEXT_FIELD = "textarea, input:not([type=search], [type=checkbox], [type=radio], [role=combobox])";

interface Props {
  /** The accessible name. */
  name: string;
  /** CSS classes that select the style, such as `drawer`, `card` or `centered`. */
  variant: string;
  /** The rectangle of the control that opened it. The dialog opens next to it if there is space. */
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
  const editedFields = useRef(new Set<HTMLInputElement>());
  const hasInput = () => [...editedFields.current].some((field) => field.isConnected && field.value !== "");
  const close = useRef(onClose);
  close.current = onClose;
  useLayoutEffect(() => (isHome ? undefined : router.addDialog(() => close.current())), [isHome]);
  useLayoutEffect(() => {
    const dialog = ref.current;
    if (!dialog) return;
    dialog.showModal();
    // Don't focus a card's first field: the on-screen keyboard would cover the card.
    if (variant === "card") dialog.focus();
    if (beside) position(dialog, beside);
    const sizes = new ResizeObserver(() => keepIn(dialog));
    sizes.observe(dialog);
    return () => {
      sizes.disconnect();
      dialog.close();
      // If the focused field was removed, Chromium restores the focus but not the caret, and typing does nothing.
      const { activeElement: focused } = document;
      if (focused instanceof HTMLTextAreaElement) {
        focused.blur();
        focused.focus();
      }
    };
  }, []);
  // The focused element may have been removed, such as a submitted form.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) ref.current?.focus();
  });
  return (
    <dialog
      ref={ref}
      class={`dialog ${variant}`}
      role={role}
      aria-label={name}
      tabIndex={-1}
      // The browser would close the dialog before it fires `close`, and keystrokes in between would be lost.
      onCancel={(event) => {
        // A file picker's `cancel` bubbles.
        if (event.target !== event.currentTarget) return;
        event.preventDefault();
        onClose();
      }}
      // This also fires after unmounting, when another dialog may be open.
      onClose={(event) => event.currentTarget.isConnected && onClose()}
      // The click must start and end on the backdrop, because a text selection may end outside the dialog.
      onPointerDown={(event) => (isBackdropPress.current = event.target === event.currentTarget)}
      onClick={(event) =>
        isBackdropPress.current && event.target === event.currentTarget && !hasInput() && onClose()
      }
      onInput={({ target, currentTarget }) => {
        if (target instanceof Element && target.matches(TEXT_FIELD))
          editedFields.current.add(target as HTMLInputElement);
        currentTarget.toggleAttribute("data-has-input", hasInput());
      }}
    >
      <div class="dialog-body">{children}</div>
      <Failures skipsEarlier />
      {/* Last, so that the focus starts on the content. */}
      <button type="button" class="close" aria-label={t("app-close")} onClick={onClose}>
        <Icon name="close" />
      </button>
    </dialog>
  );
}

/** The minimum distance to the window's edge, in pixels. */
const EDGE = 8;

/** Positions the dialog below or above `at`, inside the window. In a narrow window, CSS puts it at the bottom. */
function position(dialog: HTMLDialogElement, at: DOMRect) {
  const { width, height } = dialog.getBoundingClientRect();
  const below = at.bottom + 6;
  const top = below + height + EDGE < innerHeight ? below : Math.max(EDGE, at.top - height - 6);
  const left = Math.max(EDGE, Math.min(at.left, innerWidth - width - EDGE));
  dialog.style.setProperty("--top", `${String(top)}px`);
  dialog.style.setProperty("--left", `${String(left)}px`);
}

/** Moves the dialog up if an expanded section overflows the window. */
function keepIn(dialog: HTMLDialogElement) {
  const { top, bottom } = dialog.getBoundingClientRect();
  const over = bottom + EDGE - innerHeight;
  if (over > 0) dialog.style.setProperty("--top", `${String(Math.max(EDGE, top - over))}px`);
}
