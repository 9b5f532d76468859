// The screen that a password reset link opens.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { ClusterLogo } from "../components/cluster-logo";

/** The alphabet of link secrets, five bits for each character. */
const ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";
/** A secret holds the length of a name, the name, and this many more bytes. */
const TAIL_BYTES = 32;

export interface ResetLink {
  secret: string;
  /** Whose password it resets, or null if the link is incomplete. */
  name: string | null;
}

/** Reads `#reset/SECRET`. Returns null for any other fragment. */
export function resetLinkOf(hash: string): ResetLink | null {
  const secret = /^#reset\/(.*)$/.exec(hash)?.[1]?.toLowerCase();
  if (secret === undefined) return null;
  const digits = Array.from(secret, (letter) => ALPHABET.indexOf(letter));
  const bits = digits.map((digit) => digit.toString(2).padStart(5, "0")).join("");
  const [length = 0, ...rest] = (bits.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2));
  const isComplete = !digits.includes(-1) && rest.length === length + TAIL_BYTES;
  return {
    secret,
    name: isComplete ? new TextDecoder().decode(new Uint8Array(rest.slice(0, length))) : null,
  };
}

interface ScreenProps {
  name: string | null;
  /** The name of the account that this browser has used, if any. */
  current: string;
  /** Sets the password. While no server can, `report` is called with the reason. */
  reset: (password: string, report: (reason: string) => void) => Promise<void>;
  cancel: () => void;
}

export function ResetScreen({ name, current, reset, cancel }: ScreenProps) {
  const [password, setPassword] = useState("");
  const [repeated, setRepeated] = useState("");
  const [isPending, setPending] = useState(false);
  const [error, setError] = useState("");
  const first = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => first.current?.focus(), []);
  const submit = (event: Event) => {
    event.preventDefault();
    if (isPending) return;
    if (password !== repeated) {
      setError("The passwords don't match.");
      return;
    }
    setPending(true);
    setError("");
    reset(password, setError).catch((failure: unknown) => {
      setError(failure instanceof Error ? failure.message : String(failure));
      setPending(false);
    });
  };
  return (
    <main class="login">
      <form onSubmit={submit}>
        <ClusterLogo />
        <h1>Reset your password</h1>
        {name === null ? (
          <p role="alert">This link is incomplete. Copy all of it, or ask the owner for a new one.</p>
        ) : (
          <>
            <p>
              Choose a new password for{" "}
              <b>
                <bdi>{name}</bdi>
              </b>
              , with at least 8 characters. All other devices will be logged out.
            </p>
            {current !== "" && current.toLowerCase() !== name.toLowerCase() && (
              <p class="warning">
                This logs <bdi>{current}</bdi> out of this browser. If that is a guest account, it will be
                lost.
              </p>
            )}
            {/* Tells password managers whose password this is. */}
            <input type="text" value={name} autocomplete="username" hidden readOnly />
            <label>
              <small>New password</small>
              <input
                type="password"
                ref={first}
                value={password}
                onInput={(event) => setPassword(event.currentTarget.value)}
                required
                autocomplete="new-password"
              />
            </label>
            <label>
              <small>Repeat the password</small>
              <input
                type="password"
                value={repeated}
                onInput={(event) => setRepeated(event.currentTarget.value)}
                required
                autocomplete="new-password"
                enterkeyhint="go"
              />
            </label>
            <button class="primary" aria-disabled={isPending}>
              {isPending ? "Saving…" : "Set password"}
            </button>
          </>
        )}
        {error && (
          <p class="warning" role="alert">
            {error}
          </p>
        )}
        <button type="button" class="link" onClick={cancel}>
          Cancel
        </button>
      </form>
    </main>
  );
}
