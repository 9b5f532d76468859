// The first screen for a visitor without an invitation: join as a guest with a name, or log in with a password. Where
// guests are not allowed, it only offers to log in.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Coming } from "../../session/session";
import type { Link } from "../util/links";
import { Mark } from "../components/cluster-logo";

/** Joining failed because an account has that name. The form then offers to log in. */
export class NameTaken extends Error {}

export function ForgotPassword() {
  return <small>Forgot your password? Ask the owner of this chat for a reset link.</small>;
}

interface Props {
  /** Where the link that he opened leads. */
  link: Link | null;
  /** Whether guests need an invitation here. */
  isShut?: boolean;
  /** The name of who was here before, if his account wants its password. */
  name?: string;
  /** What he should know about that. */
  why?: string;
  come: (coming: Coming) => Promise<void>;
}

/** A name has no blanks, and up to 32 characters. */
const nameOf = (typed: string) => typed.trim().replace(/\s+/g, "-");

export function Enter({ link, isShut = false, name: known = "", why = "", come }: Props) {
  const takesNew = !isShut;
  const [typed, setTyped] = useState(known);
  const [password, setPassword] = useState("");
  const [isKnown, setKnown] = useState(known !== "" || !takesNew);
  const [isComing, setComing] = useState(false);
  const [trouble, setTrouble] = useState(why);
  const name = nameOf(typed);
  const form = useRef<HTMLFormElement>(null);
  // The first empty field.
  useLayoutEffect(
    () => [...(form.current?.querySelectorAll("input") ?? [])].find((field) => !field.value)?.focus(),
    [isKnown],
  );
  const submit = (event: Event) => {
    event.preventDefault();
    if (!name || isComing || (isKnown && !password)) return;
    setComing(true);
    setTrouble("");
    come(isKnown ? { name, password } : { name }).catch((error: unknown) => {
      setTrouble(error instanceof Error ? error.message : String(error));
      setComing(false);
      if (error instanceof NameTaken) setKnown(true);
    });
  };
  return (
    <main class="enter">
      <form onSubmit={submit} ref={form}>
        <Mark />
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
        <button class="strong" aria-disabled={isComing}>
          {isComing ? "Connecting…" : isKnown ? "Log in" : "Join"}
        </button>
        {trouble && (
          <p class="warm" role="alert">
            {trouble}
          </p>
        )}
        {isKnown && <ForgotPassword />}
        <small id="free">
          {!isKnown && "No email or password needed. "}
          {takesNew ? (
            <button
              type="button"
              class="link"
              onClick={() => {
                setKnown(!isKnown);
                setTrouble("");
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
