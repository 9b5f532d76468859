// Asks before an action that can't be undone. The question opens on top of whatever dialog is open.

import { type ComponentChildren, createPortal } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { Dialog } from "./dialog";

interface Question {
  /** The heading, which also names the dialog: "Delete deck?" */
  title: string;
  /** The label of the confirming button: "Delete room". */
  action: string;
  /** What will happen, in a sentence or two. */
  children: ComponentChildren;
  onConfirm: () => void;
}

/** The confirmation dialog. `onClose` is called whatever the answer is. Cancel has the focus, so a stray Enter is safe. */
export function Confirm({
  title,
  action,
  cancel = t("app-cancel"),
  children,
  onConfirm,
  onClose,
}: Question & { cancel?: string | undefined; onClose: () => void }) {
  // Outside the parent dialog, so that its styles and forms don't apply.
  return createPortal(
    <Dialog name={title} variant="centered confirm" role="alertdialog" onClose={onClose}>
      <h2>{title}</h2>
      <p>{children}</p>
      <div class="dialog-buttons">
        <button type="button" class="secondary" autofocus onClick={onClose}>
          {cancel}
        </button>
        <button
          type="button"
          class="primary danger"
          onClick={(event) => {
            // The second half of a double click on the button that opened this.
            if (event.detail > 1) return;
            onClose();
            onConfirm();
          }}
        >
          {action}
        </button>
      </div>
    </Dialog>,
    document.body,
  );
}

interface ButtonProps extends Question {
  /** The button's own label. By default it is `action` with an ellipsis. */
  label?: string;
  /** The button's class. */
  variant?: string;
}

/** A button that asks before it calls `onConfirm`. */
export function ConfirmButton({ label, variant = "warning", ...question }: ButtonProps) {
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <button type="button" class={variant} aria-haspopup="dialog" onClick={() => setAsking(true)}>
        {label ?? `${question.action}…`}
      </button>
      {isAsking && <Confirm {...question} onClose={() => setAsking(false)} />}
    </>
  );
}
