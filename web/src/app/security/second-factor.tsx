// The dialog that sets up, replaces and removes the user's second factor.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { LoginSummary } from "../../types";
import { PasswordForm } from "../auth/password-form";
import { type Send, senderFor } from "../auth/requests";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";
import { FactorSetup } from "./factor-setup";

export function SecondFactorDialog({ session, onClose }: { session: ChatSession; onClose: () => void }) {
  useEffect(() => session.act({ account: "load_account" }), [session]);
  const { status } = session.accountState().security;
  return (
    <Dialog name={t("factor-title")} variant="centered security" onClose={onClose}>
      <h2>{t("factor-title")}</h2>
      {status?.has_password ? (
        <SecondFactor {...{ session, status }} />
      ) : (
        <p>{status ? t("factor-needs-password") : t("app-loading")}</p>
      )}
    </Dialog>
  );
}

function SecondFactor({ session, status }: { session: ChatSession; status: LoginSummary }) {
  const [change, setChange] = useState<"enrol" | "remove" | null>(null);
  const isOn = status.has_second_factor;
  const known = { name: status.name, needsCode: isOn };
  const send: Send = async (action) => {
    await senderFor(session)(action);
    session.act({ account: "load_account" });
    setChange(null);
  };
  if (change === "enrol") return <FactorSetup {...{ session, known, send }} />;
  if (change === "remove")
    return (
      <>
        <p>{t("factor-logs-out")}</p>
        <PasswordForm {...{ known, send }} change="remove_factor" submitLabel={t("factor-turn-off")} />
      </>
    );
  return (
    <>
      <p role="status">
        {isOn ? t("factor-is-on", { count: status.recovery_codes_left }) : t("factor-is-off")}
      </p>
      {status.requires_second_factor && <p>{t("factor-required")}</p>}
      <div class="button-row">
        <button class={isOn ? "secondary" : "primary"} onClick={() => setChange("enrol")}>
          {isOn ? t("factor-replace") : t("factor-set-up")}
        </button>
        {isOn && !status.requires_second_factor && (
          <button class="secondary" onClick={() => setChange("remove")}>
            {t("factor-turn-off")}
          </button>
        )}
      </div>
    </>
  );
}
