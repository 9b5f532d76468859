// The first screen for a visitor without an invitation: join as a guest with a name, or log in with a password. Where
// guests are not allowed, it only offers to log in.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { SignIn } from "../../session/session";
import type { Link } from "../util/links";
import { isInstalled, isIos } from "../util/home-screen";
import { ClusterLogo } from "../components/cluster-logo";

/** Joining failed because an account has that name. The form then offers to log in. */
export class NameTaken extends Error {}

export function ForgotPassword() {
  return <small>Forgot your password? Ask the owner of this chat for a reset link.</small>;
}

interface Props {
  /** The link that the user opened. */
  link: Link | null;
  /** Whether guests need an invitation here. */
  isInviteOnly?: boolean;
  /** The nickname of a returning user who has to log in again. */
  name?: string;
  /** Why they have to. */
  reason?: string;
  signIn: (signInOptions: SignIn) => Promise<void>;
}

/** On iOS the installed app has its own storage, so its first user probably has an account in the browser. */
const isOnHomeScreen = () => isIos() && isInstalled();

/** Replaces spaces, which nicknames can't contain. */
const nameOf = (typed: string) => typed.trim().replace(/\s+/g, "-");

export function LoginScreen({ link, isInviteOnly = false, name: known = "", reason = "", signIn }: Props) {
  const allowsGuests = !isInviteOnly;
  const [typed, setTyped] = useState(known);
  const [password, setPassword] = useState("");
  const [isKnown, setKnown] = useState(known !== "" || !allowsGuests || isOnHomeScreen());
  const [isLoading, setLoading] = useState(false);
  const [errorText, setErrorText] = useState(reason);
  const name = nameOf(typed);
  const form = useRef<HTMLFormElement>(null);
  // Focus the first empty field.
  useLayoutEffect(
    () => [...(form.current?.querySelectorAll("input") ?? [])].find((field) => !field.value)?.focus(),
    [isKnown],
  );
  const submit = (event: Event) => {
    event.preventDefault();
    if (!name || isLoading || (isKnown && !password)) return;
    setLoading(true);
    setErrorText("");
    signIn(isKnown ? { name, password } : { name }).catch((error: unknown) => {
      setErrorText(error instanceof Error ? error.message : String(error));
      setLoading(false);
      if (error instanceof NameTaken) setKnown(true);
    });
  };
  return (
    <main class="login">
      <form onSubmit={submit} ref={form}>
        <ClusterLogo />
        <h1>chatty</h1>
        <p>
          <Welcome link={link} />
        </p>
        <label>
          <small>{isKnown ? "Nickname" : "Choose a nickname"}</small>
          <input
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
            maxLength={32}
            autocomplete={isKnown ? "username" : "nickname"}
            autocapitalize="off"
            spellcheck={false}
            placeholder="Your nickname"
            aria-describedby="free"
            enterkeyhint="go"
          />
        </label>
        {isKnown && (
          <label>
            <small>Password</small>
            <input
              type="password"
              value={password}
              onInput={(event) => setPassword(event.currentTarget.value)}
              autocomplete="current-password"
              enterkeyhint="go"
            />
          </label>
        )}
        <button class="primary" aria-disabled={isLoading}>
          {isLoading ? "Connecting…" : isKnown ? "Log in" : "Join"}
        </button>
        {errorText && (
          <p class="warning" role="alert">
            {errorText}
          </p>
        )}
        {isKnown && <ForgotPassword />}
        <small id="free">
          {!isKnown && "No email or password needed. "}
          {allowsGuests ? (
            <button
              type="button"
              class="link"
              onClick={() => {
                setKnown(!isKnown);
                setErrorText("");
              }}
            >
              {isKnown ? "I'm new here" : "I have an account"}
            </button>
          ) : (
            "New here? Ask a member for an invitation link."
          )}
        </small>
      </form>
    </main>
  );
}

function Welcome({ link }: { link: Link | null }) {
  if (link && "message" in link) return <>Join or log in to see this message.</>;
  if (!link && isOnHomeScreen())
    return (
      <>
        This app doesn't share your browser's login. If you are a guest there, first set a password there
        under <b>My account</b>.
      </>
    );
  if (!link || !("room" in link)) return <>Chat that does not go down.</>;
  return (
    <>
      You are invited to{" "}
      <b>
        <bdi>{link.room}</bdi>
      </b>
      .
    </>
  );
}
