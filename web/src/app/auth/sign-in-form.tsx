// The form of the login and invitation screens. A newcomer types their name, and a member their nickname and password.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import { FULL_NAME_CHARS_MAX, NICK_CHARS_MAX } from "../../limits";
import { ClusterLogo } from "../components/cluster-logo";
import { LanguageSelect } from "../components/language-select";
import { nickFor, withoutSpaces } from "./names";
import type { ProviderInfo } from "./provider";
import { ProviderButton } from "./provider-button";

/** Joining failed because an account has that nickname. */
export class NameTaken extends Error {}

export interface Credentials {
  /** The nickname. */
  name: string;
  /** Only for a newcomer whose name differs from their nickname. */
  fullName?: string;
  password?: string;
}

export interface SignInProps {
  /** The nickname of a user who has to log in again. */
  name?: string;
  /** The full name of a newcomer whose attempt to join failed after the form had closed. */
  fullName?: string;
  /** Why the form is shown again. */
  reason?: string;
  signIn: (credentials: Credentials) => Promise<void>;
  provider?: ProviderInfo | null;
  /** Starts logging in by approval on another device. */
  awaitApproval?: () => void;
  /** Asks for a reset link by email. Absent if the chat sends none. */
  requestReset?: (() => void) | undefined;
}

interface Props extends SignInProps {
  /** Which fields to show. */
  mode: "join" | "login" | "none";
  joinLabel: string;
  offerLogin: () => void;
  introduction: ComponentChildren;
  /** What follows the fields. */
  children: ComponentChildren;
}

export function ForgotPassword() {
  return <small>{t("login-forgot-password")}</small>;
}

export function SignInForm(props: Props) {
  const {
    mode,
    name: known = "",
    fullName: knownFullName = "",
    reason = "",
    provider,
    awaitApproval,
    requestReset,
  } = props;
  const [typedName, setTypedName] = useState(knownFullName || known);
  /** Null while the nickname follows the name. */
  const [typedNick, setTypedNick] = useState(knownFullName ? known : null);
  const [password, setPassword] = useState("");
  const [isPending, setPending] = useState(false);
  const [error, setError] = useState({ mode, text: reason });
  const form = useRef<HTMLFormElement>(null);
  const fullName = typedName.trim().replace(/\s+/g, " ");
  const nick = typedNick === null ? nickFor(fullName) : withoutSpaces(typedNick);
  const hasNickField = mode === "login" || (mode === "join" && typedNick !== null);
  useLayoutEffect(() => {
    const fields = [...(form.current?.querySelectorAll("input") ?? [])];
    (fields.find((field) => !field.value) ?? fields.at(-1))?.focus();
  }, [mode, hasNickField]);

  const fail = (failure: unknown) => {
    const text = failure instanceof Error ? failure.message : String(failure);
    setPending(false);
    if (!(failure instanceof NameTaken)) setError({ mode, text });
    else if (fullName === nick) {
      // Someone who types just a nickname probably owns it.
      setError({ mode: "login", text });
      props.offerLogin();
    } else {
      setError({ mode, text: t("login-nickname-taken", { nick }) });
      setTypedNick(nick);
    }
  };
  const submit = (event: Event) => {
    event.preventDefault();
    if (!nick) setTypedNick("");
    if (!nick || isPending) return;
    setPending(true);
    setError({ mode, text: "" });
    const rest = mode === "login" ? { password } : fullName === nick ? {} : { fullName };
    props.signIn({ name: nick, ...rest }).catch(fail);
  };
  return (
    <form onSubmit={submit} ref={form}>
      <ClusterLogo />
      {props.introduction}
      {provider?.name && mode !== "none" && (
        <>
          <ProviderButton provider={provider.name} purpose="login" />
          <small class="or">{t("signin-or")}</small>
        </>
      )}
      {mode === "join" && (
        <label>
          <small>{t("login-your-name")}</small>
          <input
            value={typedName}
            onInput={(event) => setTypedName(event.currentTarget.value)}
            required
            maxLength={FULL_NAME_CHARS_MAX}
            autocomplete="name"
            autocapitalize="words"
            spellcheck={false}
            enterkeyhint="go"
          />
        </label>
      )}
      {mode === "join" && !hasNickField && nick && (
        <small>
          {tx("login-nickname-preview", { nick: <bdi>@{nick}</bdi> })}{" "}
          <button type="button" class="link" onClick={() => setTypedNick(nick)}>
            {t("login-change-nickname")}
          </button>
        </small>
      )}
      {hasNickField && (
        <label>
          <small>{t("app-nickname")}</small>
          <input
            value={typedNick ?? nick}
            onInput={(event) => setTypedNick(event.currentTarget.value)}
            required
            maxLength={NICK_CHARS_MAX}
            autocomplete={mode === "login" ? "username" : "nickname"}
            autocapitalize="off"
            spellcheck={false}
            enterkeyhint="go"
          />
        </label>
      )}
      {mode === "login" && (
        <label>
          <small>{t("app-password")}</small>
          <input
            type="password"
            value={password}
            onInput={(event) => setPassword(event.currentTarget.value)}
            required
            autocomplete="current-password"
            enterkeyhint="go"
          />
        </label>
      )}
      {mode !== "none" && (
        <button class={provider?.name ? "secondary" : "primary"} aria-disabled={isPending}>
          {isPending ? t("login-connecting") : mode === "login" ? t("app-log-in") : props.joinLabel}
        </button>
      )}
      {error.mode === mode && error.text && (
        <p class="warning" role="alert">
          {error.text}
        </p>
      )}
      {awaitApproval && (mode === "login" || provider?.name) && (
        <button type="button" class="link" onClick={awaitApproval}>
          {t("approving-log-in")}
        </button>
      )}
      {mode === "login" &&
        (requestReset ? (
          <button type="button" class="link" onClick={requestReset}>
            {t("email-forgot")}
          </button>
        ) : (
          <ForgotPassword />
        ))}
      {props.children}
      <LanguageSelect />
    </form>
  );
}
