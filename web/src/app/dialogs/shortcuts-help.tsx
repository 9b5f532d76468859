// The dialog that lists the keyboard shortcuts.

import { t } from "../../i18n";
import { sendsOnEnter } from "../composer/typing";
import { SHORTCUTS, labelOf } from "../input/shortcuts";
import { Dialog } from "../components/dialog";

export function ShortcutsDialog({ onClose }: { onClose: () => void }) {
  return (
    <Dialog name={t("shortcuts-keyboard-shortcuts")} variant="centered" onClose={onClose}>
      <h2>{t("shortcuts-keyboard-shortcuts")}</h2>
      <dl>
        {SHORTCUTS.map(([keys, description]) => (
          <div key={keys}>
            <dt>
              <kbd>{labelOf(keys === "Enter" && !sendsOnEnter() ? "Ctrl Enter" : keys)}</kbd>
            </dt>
            <dd>{t(description)}</dd>
          </div>
        ))}
      </dl>
      <details>
        <summary>{t("shortcuts-commands")}</summary>
        <p>{t("shortcuts-commands-hint")}</p>
      </details>
    </Dialog>
  );
}
