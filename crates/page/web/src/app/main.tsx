// Opens the page: a person who was here before sees his room at once, a new one gives a name.

import "./app.css";
import { render } from "preact";
import { register_service_worker } from "../service-worker/register";
import { type SignIn, Session } from "../session/session";
import type { ConnectionState } from "../types";
import { App } from "./app";
import { guardComposition } from "./input/ime-guard";
import { LoginScreen, NameTaken } from "./auth/login-screen";
import { areGuestsDisallowed } from "./auth/guest-policy";
import { InvitationScreen } from "./auth/invitation-screen";
import { type Link, isInvitation, linkOf } from "./util/links";
import { onLogout, localSettings } from "./local-settings";
import { requestPersistentStorage } from "./auth/password-reminder";
import { type ResetLink, ResetScreen, resetLinkOf } from "./auth/password-reset";
import { type ChatSession, conversationKey } from "./chat-session";

/** A person waits at the door until a server has let him in. After this long he is told why none does. */
const TIMEOUT_MS = 5000;
/** A link to somebody leads there only within this time. */
const LIST_MS = 30_000;

let currentSession: Session | undefined;
/** Whether nobody is in yet, or any more. */
let isAtLogin = false;
/** Whether guests need an invitation here, as it was when somebody first came to the door. */
let isInviteOnly: boolean | undefined;
/** The reset link whose screen is shown. */
let resetLink = resetLinkOf(location.hash);
/** Whether the latest attempt to join ended because the name belongs to an account. */
let isNameTaken = false;

async function begin(signInOptions: SignIn): Promise<Session> {
  const how = {
    ...signInOptions,
    device: localSettings.device,
    link: location.hash.slice(1),
    checks_name: true,
  };
  isNameTaken = false;
  if (currentSession) {
    await currentSession.signIn(how);
    return currentSession;
  }
  currentSession = await Session.open(how);
  currentSession.onLoginRequired((reason, lock) => {
    isNameTaken = lock === "name_taken";
    if (lock === "locked") localSettings.logoutReason = reason;
    if (!resetLink) void showLogin(localSettings.logoutReason || reason);
  });
  return currentSession;
}

/** Who was here before. */
async function open(): Promise<void> {
  show(await begin({ name: localSettings.name }));
}

/** Somebody gave a name at the door, perhaps with a password. */
async function signIn(signInOptions: SignIn): Promise<void> {
  const session = await begin(signInOptions);
  const isDecided = () =>
    connectionOf(session) === "connected" || closeReasonOf(connectionOf(session)) !== null;
  await until(session, isDecided, TIMEOUT_MS);
  const reason = closeReasonOf(connectionOf(session));
  if (reason !== null) throw isNameTaken ? new NameTaken(reason) : new Error(reason);
  enter(session, signInOptions.name ?? "");
}

/** Shows the chat to a user who has just joined or logged in. */
function enter(session: Session, name: string): void {
  localSettings.name = name;
  localSettings.logoutReason = "";
  requestPersistentStorage();
  show(session);
}

function showReset({ secret, name }: ResetLink): void {
  // It never gives up: another attempt would find the link already used.
  const reset = async (password: string, report: (reason: string) => void) => {
    const session = await begin({ name: name ?? "", password, reset: secret });
    const failure = () => {
      const { status } = session.accountState();
      return typeof status === "object" ? status.failed : closeReasonOf(connectionOf(session));
    };
    const waiting = setInterval(() => {
      const state = connectionOf(session);
      if (state !== "connected" && "connecting" in state)
        report(`Still trying. ${state.connecting.errors.join("; ")}`);
    }, TIMEOUT_MS);
    await until(session, () => failure() !== null || connectionOf(session) === "connected");
    clearInterval(waiting);
    const reason = failure();
    if (reason !== null) throw new Error(reason);
    resetLink = null;
    takeLink();
    enter(session, name ?? "");
  };
  const cancel = () => {
    takeLink();
    location.reload();
  };
  render(<ResetScreen {...{ name, reset, cancel }} current={localSettings.name} />, document.body);
}

const connectionOf = (session: ChatSession): ConnectionState =>
  session.show({ count: 0, last: null }).connection;

/** Why a session is over, if it is. */
const closeReasonOf = (connectionState: ConnectionState) =>
  connectionState !== "connected" && "closed" in connectionState ? connectionState.closed : null;

function show(session: Session): void {
  isAtLogin = false;
  const link = linkOf(location.hash);
  renderApp(session, link);
  // The session itself uses invitations, since some doors are shut without one. An invitation stays in the address
  // until a server has let its person in: he may have to log in first.
  if (isInvitation(link)) void until(session, () => connectionOf(session) === "connected").then(takeLink);
  else {
    takeLink();
    if (link) void follow(session, link);
  }
}

function renderApp(session: Session, link: Link | null): void {
  const isNewOwner = link !== null && "own" in link;
  render(<App session={session} leave={() => void leave(session)} isNewOwner={isNewOwner} />, document.body);
}

/** Forgets here who the person was. */
async function leave(session: Session): Promise<void> {
  await session.forget();
  localSettings.name = "";
  localSettings.passwordSnoozedAt = 0;
  location.reload();
}

async function showLogin(reason = ""): Promise<void> {
  isAtLogin = true;
  isInviteOnly ??= await areGuestsDisallowed();
  const { hash } = location;
  const link = linkOf(hash);
  // Another link begins a new form.
  if (isInvitation(link)) {
    render(
      <InvitationScreen key={hash} {...{ link, isInviteOnly, reason, signIn }} name={localSettings.name} />,
      document.body,
    );
    return;
  }
  render(
    <LoginScreen
      key={hash}
      link={link}
      isInviteOnly={isInviteOnly}
      name={localSettings.name}
      reason={reason}
      signIn={signIn}
    />,
    document.body,
  );
}

/** Where the address leads. The link is taken out of it, so that no secret stays there. */
function takeLink(): Link | null {
  const link = linkOf(location.hash);
  history.replaceState(history.state, "", location.pathname);
  return link;
}

async function follow(session: ChatSession, link: Link): Promise<void> {
  const snapshot = () => session.show({ count: 0, last: null });
  if ("person" in link) {
    const key = conversationKey(link);
    const isListed = () => snapshot().conversations.some((entry) => conversationKey(entry.id) === key);
    await until(session, isListed, LIST_MS);
    if (isListed()) session.act({ open: link });
    return;
  }
  // Commands are not understood before the first conversation is there.
  await until(session, () => snapshot().active !== null);
  if ("room" in link) session.act({ open_by_name: link.room });
  else session.act({ run_command: "own" in link ? `/own ${link.own}` : `/accept ${link.join}` });
}

/** Waits until that is so, or for that long. */
function until(session: ChatSession, predicate: () => boolean, ms?: number): Promise<void> {
  return new Promise((resolve) => {
    const stop = session.onChange(() => predicate() && end());
    const end = () => {
      stop();
      resolve();
    };
    if (ms !== undefined) setTimeout(end, ms);
    if (predicate()) end();
  });
}

function fail(error: unknown): void {
  const reason = error instanceof Error ? error.message : String(error);
  render(<p class="waiting">The app couldn't start: {reason}</p>, document.body);
}

guardComposition();
register_service_worker();
if (resetLink) showReset(resetLink);
else if (localSettings.name) open().catch(fail);
else void showLogin();
onLogout(() => {
  if (currentSession && !isAtLogin) void leave(currentSession);
});
// A link that is opened while this page is open.
addEventListener("hashchange", () => {
  if (resetLink || resetLinkOf(location.hash)) {
    location.reload();
    return;
  }
  if (isAtLogin) {
    void showLogin();
    return;
  }
  const link = localSettings.name && currentSession ? takeLink() : null;
  if (!link || !currentSession) return;
  renderApp(currentSession, link);
  void follow(currentSession, link);
});
