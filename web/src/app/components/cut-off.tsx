// The notice that the user's server has lost contact with the others.

import { createContext, type JSX } from "preact";
import { useContext } from "preact/hooks";

import { t, tx } from "../../i18n";
import { Icon } from "./icon";

/** Whether the session is connected to a server without a majority. */
export const IsCutOff = createContext(false);

/** It can't be dismissed, because it stays true until it leaves by itself. */
export function CutOffNotice(): JSX.Element | null {
  if (!useContext(IsCutOff)) return null;
  return (
    <div class="cut-off" role="status">
      <Icon name="urgent" />
      <p>{tx("shell-cut-off", { problem: <b>{t("shell-cut-off-problem")}</b> })}</p>
    </div>
  );
}
