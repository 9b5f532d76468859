// The session's question about a draft, such as a command that can't be undone.

import type { JSX } from "preact";

import { t } from "../../i18n";
import { Dialog } from "../components/dialog";
import { useNavigation } from "../navigation";

export function Question({ text, onConfirmed }: { text: string; onConfirmed: () => void }): JSX.Element {
  const { act } = useNavigation();
  const cancel = (): void => act({ prompt: "cancel" });
  return (
    <Dialog name={t("question-title")} variant="centered confirm" role="alertdialog" onClose={cancel}>
      <h2>{t("question-title")}</h2>
      <p>{text}</p>
      <div class="dialog-buttons">
        <button class="secondary" autofocus onClick={cancel}>
          {t("app-cancel")}
        </button>
        <button
          class="primary"
          onClick={() => {
            act({ prompt: "confirm" });
            onConfirmed();
          }}
        >
          {t("question-confirm")}
        </button>
      </div>
    </Dialog>
  );
}
