// The "My account" dialog. Guests register here; registered users change their password and log out devices.

import { useEffect, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type { DeviceSummary, EmailState, LoginRefusal } from "../../types";
import { ConfirmButton } from "../components/confirm";
import type { PasswordIntent } from "../composer/password-intent";
import { PasswordForm } from "../auth/password-form";
import { ProviderButton } from "../auth/provider-button";
import { type Send, refusalOf, senderFor } from "../auth/requests";
import { EmailSettings } from "../email/email-settings";
import { FactorSetup } from "../security/factor-setup";
import { SecurityLinks } from "../security/security-links";
import { TaskForm } from "../components/task-form";
import { ForgotPassword } from "../auth/sign-in-form";
import { Field, RequestForm } from "../components/request-form";
import { Dialog } from "../components/dialog";
import { DeleteOwnAccount } from "./delete-account";
import type { ChatSession } from "../chat-session";
import { localSettings } from "../local-settings";
import { formatDay, formatTime } from "../util/time-format";

interface Props {
  session: ChatSession;
  me: string;
  now: number;
  email: EmailState | null;
  intent: PasswordIntent | undefined;
  /** Logs out and deletes the account's data from this browser. */
  leave: () => void;
  openTokens: () => void;
  onClose: () => void;
}

export function AccountDialog({ session, me, now, email, intent, leave, openTokens, onClose }: Props) {
  useEffect(() => session.act({ account: "load_account" }), [session]);
  const { devices, resets, security, is_guest: isGuest } = session.accountState();
  const hasPassword = security.status?.has_password ?? devices.length > 0;
  const canLogInAgain = devices.length > 0 && !isGuest;
  const provider = security.status?.provider;
  const login = intent?.to === "log_in" ? intent : undefined;
  // The form may open before it is known whether the account has a password.
  const change = intent?.to === "change" && (hasPassword || !security.status?.is_linked) ? intent : undefined;
  return (
    <Dialog name={t("account-my-account")} variant="centered" onClose={onClose}>
      <h2>{t("account-my-account")}</h2>
      {devices.length > 0 && (
        <>
          {!isGuest && <p>{tx("account-registered", { nick: <bdi>{me}</bdi> })}</p>}
          {resets.map(({ by, at_ms: at }) => (
            <p key={at} class="warning">
              {tx("account-was-reset", {
                nick: <bdi>{by}</bdi>,
                day: formatDay(at, now),
                time: formatTime(at),
              })}
            </p>
          ))}
          <Devices
            session={session}
            devices={devices.filter((device) => device.app_name === null)}
            now={now}
          />
        </>
      )}
      {(hasPassword || change) && <ChangePassword session={session} me={me} given={change?.password} />}
      {isGuest && !login && !change && (
        <RegisterForm session={session} name={intent?.name ?? me} given={intent?.password ?? ""} />
      )}
      {email && <EmailSettings {...{ session, me, email, hasPassword }} />}
      <SecurityLinks session={session} />
      <details open={login !== undefined}>
        <summary>{t("account-switch")}</summary>
        {isGuest && <p>{t("account-switch-warning")}</p>}
        <LoginForm session={session} intent={login} onDone={onClose} />
        {provider && <ProviderButton {...{ provider, session }} purpose="login" variant="link" />}
      </details>
      <button class="link" aria-haspopup="dialog" onClick={openTokens}>
        {t("account-api-tokens")}
      </button>
      {canLogInAgain && !session.show({ count: 0, last: null }).prompts.has_unsent_text ? (
        <button class="link" onClick={leave}>
          {t("account-log-out-browser")}
        </button>
      ) : (
        <ConfirmButton
          label={t("account-log-out-browser-button")}
          variant="link"
          title={canLogInAgain ? t("account-log-out-browser") : t("account-log-out-without-password")}
          action={t("app-log-out")}
          onConfirm={leave}
        >
          {canLogInAgain ? t("signin-log-out-warning") : t("account-log-out-warning")}
        </ConfirmButton>
      )}
      <DeleteOwnAccount session={session} />
    </Dialog>
  );
}

function RegisterForm({
  session,
  name: known,
  given,
}: {
  session: ChatSession;
  name: string;
  given: string;
}) {
  // A nickname has a `~` suffix if the plain name belongs to someone else. It can't be registered.
  const [name, setName] = useState(known.includes("~") ? "" : known);
  const [password, setPassword] = useState(given);
  return (
    <>
      <p>{t("account-register-introduction")}</p>
      <RequestForm
        session={session}
        submitLabel={t("account-register")}
        request={() => (name.trim() && password ? { register: [name.trim(), password] } : null)}
      >
        <Field name={t("app-nickname")} value={name} set={setName} fill="username" />
        <Field
          name={t("account-first-password")}
          type="password"
          value={password}
          set={setPassword}
          fill="new-password"
          isFirst={name !== ""}
        />
      </RequestForm>
    </>
  );
}

function LoginForm({
  session,
  intent,
  onDone,
}: {
  session: ChatSession;
  intent: PasswordIntent | undefined;
  onDone: () => void;
}) {
  const [name, setName] = useState(intent?.name ?? "");
  const [password, setPassword] = useState(intent?.password ?? "");
  const [next, setNext] = useState<LoginRefusal | null>(null);
  const known = { name: name.trim(), password };
  const send: Send = async (action) => {
    await senderFor(session)(action);
    localSettings.pendingFullName = "";
    onDone();
  };
  const submit = () =>
    send({ log_in: { ...known, code: "", change: null } }).catch((error: unknown) => {
      setNext(refusalOf(error));
      throw error;
    });
  if (next === "factor_required") return <FactorSetup {...{ session, known, send }} />;
  if (next === "code_required")
    return <PasswordForm known={{ ...known, needsCode: true }} submitLabel={t("app-log-in")} send={send} />;
  return (
    <TaskForm submit={submit} submitLabel={t("app-log-in")}>
      <Field name={t("account-other-nickname")} value={name} set={setName} fill="username" />
      <Field
        name={t("app-password")}
        type="password"
        value={password}
        set={setPassword}
        fill="current-password"
        isFirst={intent !== undefined}
      />
    </TaskForm>
  );
}

function Devices({ session, devices, now }: { session: ChatSession; devices: DeviceSummary[]; now: number }) {
  return (
    <>
      <h3>{t("account-logged-in-devices")}</h3>
      <ul class="rows">
        {devices.map((device) => (
          <li key={device.id}>
            <bdi>{device.name}</bdi>
            <small>
              {t("account-device-since", {
                day: formatDay(device.since_ms, now),
                time: formatTime(device.since_ms),
              })}
            </small>
            {device.is_current ? (
              <small>{t("account-this-device")}</small>
            ) : (
              <button class="link" onClick={() => session.act({ account: { revoke_device: device.id } })}>
                {t("app-log-out")}
              </button>
            )}
          </li>
        ))}
      </ul>
    </>
  );
}

interface ChangeProps {
  session: ChatSession;
  me: string;
  /** The part of the current password that was typed in the composer. */
  given: string | undefined;
}

function ChangePassword({ session, me, given }: ChangeProps) {
  const [old, setOld] = useState(given ?? "");
  const [next, setNext] = useState("");
  const [isChanged, setChanged] = useState(false);
  return (
    <details open={given !== undefined}>
      <summary>{t("account-change-password")}</summary>
      <RequestForm
        session={session}
        submitLabel={t("account-save-password")}
        request={() => (old && next ? { change_password: [old, next] } : null)}
        onDone={() => {
          setOld("");
          setNext("");
          setChanged(true);
        }}
      >
        {/* Tells password managers whose password this is. */}
        <input type="text" value={me} autocomplete="username" hidden readOnly />
        <Field
          name={t("account-current-password")}
          type="password"
          value={old}
          set={setOld}
          fill="current-password"
          isFirst={given !== undefined}
        />
        <Field name={t("app-new-password")} type="password" value={next} set={setNext} fill="new-password" />
      </RequestForm>
      <ForgotPassword />
      {isChanged && <p role="status">{t("account-password-changed")}</p>}
    </details>
  );
}
