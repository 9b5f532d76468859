// The part of "My account" with the user's email address, and what is sent to it.

import { useEffect, useState } from "preact/hooks";
import { locale, t, tx } from "../../i18n";
import type { AccountAction, EmailState } from "../../types";
import type { ChatSession } from "../chat-session";
import { Switch } from "../components/card";
import { Field, RequestForm } from "../components/request-form";
import { RefusedEmails } from "./refused-emails";

interface Props {
  session: ChatSession;
  me: string;
  email: EmailState;
}

const preferencesOf = ({ sends_missed, includes_text }: EmailState): AccountAction => ({
  email: { set_preferences: { sends_missed, includes_text, language: locale() } },
});

/** Emails follow the language of the device that was opened last. */
export function useEmailLanguage(session: ChatSession, email: EmailState | null): void {
  useEffect(() => {
    if (email?.address && email.language !== locale()) session.act({ account: preferencesOf(email) });
  }, [email?.address, locale()]);
}

export function EmailSettings({ hasPassword, ...props }: Props & { hasPassword: boolean }) {
  const { address, pending, is_from_provider: isFromProvider } = props.email;
  const canChange = hasPassword && !isFromProvider;
  return (
    <section class="email-settings" aria-labelledby="email-settings">
      <h3 id="email-settings">{t("email-title")}</h3>
      <div role="status">
        {!address && !pending && <p>{t("email-purpose")}</p>}
        {address && <p>{tx("email-confirmed", { address: <bdi>{address}</bdi> })}</p>}
        {pending && <p>{tx("email-pending", { address: <bdi>{pending}</bdi> })}</p>}
      </div>
      <RefusedEmails email={props.email} />
      {!canChange && <small>{isFromProvider ? t("email-from-provider") : t("email-needs-password")}</small>}
      {address && <Preferences {...props} />}
      {/* The key closes the form after a change. */}
      {canChange && <AddressForm key={`set ${String([address, pending])}`} {...props} />}
      {canChange && (address ?? pending) && <AddressForm key="remove" {...props} isRemoving />}
    </section>
  );
}

function Preferences({ session, email }: Props) {
  const [isSent, setSent] = useState(false);
  const status = isSent ? session.accountState().status : "idle";
  useEffect(() => {
    if (status === "done") setSent(false);
  }, [status]);
  const toggle = (name: "sends_missed" | "includes_text") => () => {
    session.act({ account: preferencesOf({ ...email, [name]: !email[name] }) });
    setSent(true);
  };
  return (
    <div class="menu">
      <Switch name={t("email-missed")} isOn={email.sends_missed} toggle={toggle("sends_missed")} />
      {email.sends_missed && (
        <Switch name={t("email-include-text")} isOn={email.includes_text} toggle={toggle("includes_text")} />
      )}
      {typeof status === "object" && (
        <p class="warning" role="alert">
          {status.failed}
        </p>
      )}
    </div>
  );
}

function AddressForm({ session, me, email, isRemoving = false }: Props & { isRemoving?: boolean }) {
  const [typed, setTyped] = useState(email.pending ?? "");
  const [password, setPassword] = useState("");
  const address = isRemoving ? null : typed.trim();
  const request = (): AccountAction | null =>
    address !== "" && password ? { email: { set_address: { address, password, language: locale() } } } : null;
  const setting = (email.address ?? email.pending) ? t("email-change") : t("email-add");
  return (
    <details>
      <summary>{isRemoving ? t("email-remove") : setting}</summary>
      <RequestForm
        {...{ session, request }}
        submitLabel={isRemoving ? t("email-remove") : t("email-send-confirmation")}
        onDone={() => setPassword("")}
      >
        {!isRemoving && (
          <Field name={t("email-address")} type="email" value={typed} set={setTyped} fill="email" />
        )}
        {/* Tells password managers whose password this is. */}
        <input type="text" value={me} autocomplete="username" hidden readOnly />
        <Field
          name={t("app-password")}
          type="password"
          value={password}
          set={setPassword}
          fill="current-password"
        />
      </RequestForm>
    </details>
  );
}
