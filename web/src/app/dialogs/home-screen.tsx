// Explains how to get notifications on an iPhone or iPad.

import { t, tx } from "../../i18n";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";

interface Props {
  session: ChatSession;
  setPassword: () => void;
  onClose: () => void;
}

/** The app on the Home Screen has its own storage, so the user has to log in again there. */
export function HomeScreenDialog({ session, setPassword, onClose }: Props) {
  const { status } = session.accountState().security;
  const provider = status?.is_linked && status.provider;
  return (
    <Dialog name={t("ios-title")} variant="centered" onClose={onClose}>
      <h2>{t("ios-title")}</h2>
      <p>{t("ios-introduction")}</p>
      <ol class="steps">
        {session.accountState().is_guest && (
          <li>
            {tx("ios-step-password", {
              button: (
                <button class="link" onClick={setPassword}>
                  {t("app-set-a-password")}
                </button>
              ),
            })}
          </li>
        )}
        <li>
          {tx("ios-step-add", { share: <b>{t("ios-share")}</b>, add: <b>{t("ios-add-to-home-screen")}</b> })}
        </li>
        <li>{provider ? t("signin-home-screen", { provider }) : t("ios-step-log-in")}</li>
        <li>{tx("ios-step-enable", { button: <b>{t("ios-enable-notifications")}</b> })}</li>
      </ol>
    </Dialog>
  );
}
