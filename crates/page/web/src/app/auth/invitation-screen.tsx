// The screen that an invitation or the owner's link opens for a user who isn't logged in.

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { SignIn } from "../../session/session";
import { ForgotPassword, NameTaken } from "./login-screen";
import { ClusterLogo } from "../components/cluster-logo";

/** The response of `/invitation.json`. */
export type Preview =
  | {
      status: "valid";
      chat: string | null;
      creator: string | null;
      room: string | null;
      admits_newcomers: boolean;
    }
  | { status: "expired" | "used_up" | "revoked" | "unknown" };

/** What is assumed if the server does not answer. Another server then checks the link when the user joins. */
const UNCHECKED: Preview = { status: "valid", chat: null, creator: null, room: null, admits_newcomers: true };
const TIMEOUT_MS = 3000;

async function fetchPreview(secret: string): Promise<Preview> {
  try {
    const headers = { authorization: `Bearer ${secret}` };
    const response = await fetch("/invitation.json", { headers, signal: AbortSignal.timeout(TIMEOUT_MS) });
    return response.ok ? ((await response.json()) as Preview) : UNCHECKED;
  } catch {
    return UNCHECKED;
  }
}

interface Props {
  link: { join: string } | { own: string };
  /** Whether newcomers need an invitation at this address. */
  isInviteOnly: boolean;
  /** The name of a user who has to log in again, and why. */
  name?: string;
  reason?: string;
  signIn: (signInOptions: SignIn) => Promise<void>;
}

export function InvitationScreen({ link, isInviteOnly, name: known = "", reason = "", signIn }: Props) {
  const isOwners = "own" in link;
  const secret = isOwners ? link.own : link.join;
  const [preview, setPreview] = useState<Preview>();
  const [wantsLogin, setWantsLogin] = useState(known !== "");
  const [name, setName] = useState(known);
  const [password, setPassword] = useState("");
  const [isPending, setPending] = useState(false);
  const [error, setError] = useState(reason);
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => void fetchPreview(secret).then(setPreview), [secret]);
  const valid = preview?.status === "valid" ? preview : undefined;
  const canJoin = valid !== undefined && (valid.admits_newcomers || !isInviteOnly);
  const isLogin = wantsLogin || (valid !== undefined && !canJoin);
  useEffect(() => {
    if (valid?.chat) document.title = valid.chat;
  }, [valid]);
  useLayoutEffect(
    () => [...(form.current?.querySelectorAll("input") ?? [])].find((field) => !field.value)?.focus(),
    [isLogin, preview],
  );
  if (!preview) return <p class="waiting">Loading…</p>;

  const submit = (event: Event) => {
    event.preventDefault();
    const nick = name.trim().replace(/\s+/g, "-");
    if (!nick || isPending) return;
    setPending(true);
    setError("");
    signIn(isLogin ? { name: nick, password } : { name: nick }).catch((failure: unknown) => {
      setError(failure instanceof Error ? failure.message : String(failure));
      setPending(false);
      if (failure instanceof NameTaken) setWantsLogin(true);
    });
  };
  const switchTo = (login: boolean) => {
    setWantsLogin(login);
    setError("");
  };
  const action = isLogin ? "Log in" : isOwners ? "Become the owner" : "Join";
  return (
    <main class="login invitation">
      <form onSubmit={submit} ref={form}>
        <ClusterLogo />
        <Introduction preview={preview} isOwners={isOwners} />
        {valid && !canJoin && <p>This invitation is for people who already have an account.</p>}
        {(canJoin || isLogin) && (
          <>
            <label>
              <small>Nickname</small>
              <input
                value={name}
                onInput={(event) => setName(event.currentTarget.value)}
                required
                maxLength={32}
                autocomplete={isLogin ? "username" : "nickname"}
                autocapitalize="off"
                spellcheck={false}
                enterkeyhint="go"
              />
            </label>
            {isLogin && (
              <label>
                <small>Password</small>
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
            <button class="primary" aria-disabled={isPending}>
              {isPending ? "Connecting…" : action}
            </button>
          </>
        )}
        {error && (
          <p class="warning" role="alert">
            {error}
          </p>
        )}
        {(canJoin || !isLogin) && (
          <button type="button" class="secondary" onClick={() => switchTo(!isLogin)}>
            {isLogin ? "I'm new here" : "I already have an account"}
          </button>
        )}
        {isLogin && <ForgotPassword />}
        {valid && isLogin && (
          <small>No password? Open this link in the browser where you already use the chat.</small>
        )}
        {!valid && !isInviteOnly && (
          <button type="button" class="link" onClick={() => location.replace("#")}>
            Continue without this link
          </button>
        )}
      </form>
    </main>
  );
}

const ENDED = {
  expired: "has expired",
  used_up: "has already been used",
  revoked: "was revoked",
  unknown: "was not found",
};

function Introduction({ preview, isOwners }: { preview: Preview; isOwners: boolean }) {
  if (preview.status !== "valid") {
    return (
      <>
        <h1>
          This {isOwners ? "link" : "invitation"} {ENDED[preview.status]}
        </h1>
        <p>
          {preview.status === "unknown" && "Check that you copied the whole link, or try again in a moment. "}
          {isOwners ? (
            <>
              For a new link, run <code>chatty-server owner</code> on a server.
            </>
          ) : (
            "You can ask the person who sent it for a new one."
          )}
        </p>
      </>
    );
  }
  const { chat, creator, room } = preview;
  return (
    <>
      <h1>
        <bdi>{chat ?? (isOwners ? "Set up your chat" : "chatty")}</bdi>
      </h1>
      {isOwners ? (
        <p>This link makes you the owner. You name the chat and invite people to it.</p>
      ) : (
        <p>
          {creator === null ? "You are invited" : <Name name={creator} after=" invited you" />} to join{" "}
          {room === null ? "this chat" : <Name name={room} />}.
        </p>
      )}
    </>
  );
}

function Name({ name, after = "" }: { name: string; after?: string }) {
  return (
    <>
      <b>
        <bdi>{name}</bdi>
      </b>
      {after}
    </>
  );
}
