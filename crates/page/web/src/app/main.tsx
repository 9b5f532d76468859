// The app's entry point. A returning user goes straight to the chat; a new one sees the login screen.

import "./app.css";
import { t } from "../i18n";
import { register_service_worker } from "../service-worker/register";
import { load_machine, prepare_connection } from "../session/browser-env";
import { type SignIn, Session } from "../session/session";
import type { ConnectionState } from "../types";
import { App } from "./app";
import { guardComposition } from "./input/ime-guard";
import { LoginScreen } from "./auth/login-screen";
import { type Credentials, NameTaken } from "./auth/sign-in-form";
import { startLanguage } from "./language";
import { redraw, showScreen } from "./screen";
import { areGuestsDisallowed } from "./auth/guest-policy";
import { InvitationScreen } from "./auth/invitation-screen";
import { type Link, isInvitation, linkOf } from "./util/links";
import { onLogout, localSettings } from "./local-settings";
import { parseRoute } from "./routing/route";
import { router } from "./routing/router";
import { endPush } from "./push";
import { requestPersistentStorage } from "./auth/password-reminder";
import { type ResetLink, ResetScreen, resetLinkOf } from "./auth/password-reset";
import { type ChatSession, conversationKey } from "./chat-session";

/** How long the login screen waits for a connection before the connection errors are shown. */
const TIMEOUT_MS = 5000;
/** How long a link to a user waits for their conversation to be listed. */
const LIST_MS = 30_000;

/** Matches work in progress that a reload would lose. */
const UNSTORED = ".composer-mode, .voice-recorder";

let currentSession: Session | undefined;
/** Whether the login or invitation screen is shown. */
let isAtLogin = false;
/** Whether guests need an invitation. Fetched when the login screen is first shown. */
let isInviteOnly: boolean | undefined;
/** The reset link whose screen is shown. */
let resetLink = resetLinkOf(location.hash);
/** Whether the latest attempt to join ended because the name belongs to an account. */
let isNameTaken = false;

async function begin(signInOptions: SignIn): Promise<Session> {
  const options = {
    ...signInOptions,
    device: localSettings.device,
    link: parseRoute(location.hash) ? "" : location.hash.slice(1),
    checks_name: true,
  };
  isNameTaken = false;
  if (currentSession) {
    await currentSession.signIn(options);
    return currentSession;
  }
  currentSession = await Session.open(options);
  currentSession.onLoginRequired((reason, code) => {
    if (code === "deleted" && currentSession) {
      localSettings.logoutReason = `${reason.charAt(0).toUpperCase()}${reason.slice(1)}.`;
      void leave(currentSession);
      return;
    }
    isNameTaken = code === "name_taken";
    if (code === "locked") localSettings.logoutReason = reason;
    if (!resetLink) void showLogin(localSettings.logoutReason || reason);
  });
  return currentSession;
}

/** Resumes the session of a returning user. */
async function open(): Promise<void> {
  show(await begin({ name: localSettings.name }));
}

/** Joins as a guest, or logs in if there is a password. */
async function signIn({ fullName = "", ...signInOptions }: Credentials): Promise<void> {
  localSettings.pendingFullName = fullName;
  const session = await begin(signInOptions);
  const isDecided = () =>
    connectionOf(session) === "connected" || closeReasonOf(connectionOf(session)) !== null;
  await until(session, isDecided, TIMEOUT_MS);
  const reason = closeReasonOf(connectionOf(session));
  if (reason !== null) throw isNameTaken ? new NameTaken(reason) : new Error(reason);
  enter(session, signInOptions.name);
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
      if (state !== "connected" && "connecting" in state) report(t("app-still-trying"));
    }, TIMEOUT_MS);
    await until(session, () => failure() !== null || connectionOf(session) === "connected");
    clearInterval(waiting);
    const reason = failure();
    if (reason !== null) throw new Error(reason);
    resetLink = null;
    localSettings.pendingFullName = "";
    takeLink();
    enter(session, name ?? "");
  };
  const cancel = () => {
    takeLink();
    location.reload();
  };
  showScreen(() => <ResetScreen {...{ name, reset, cancel }} current={localSettings.name} />);
}

const connectionOf = (session: ChatSession): ConnectionState =>
  session.show({ count: 0, last: null }).connection;

/** Why the session ended, or null if it hasn't. */
const closeReasonOf = (connectionState: ConnectionState) =>
  connectionState !== "connected" && "closed" in connectionState ? connectionState.closed : null;

function show(session: Session): void {
  isAtLogin = false;
  const link = linkOf(location.hash);
  renderApp(session, link);
  // The session redeems invitations itself, because it may need one to connect. The link stays in the address bar until
  // it has connected, since the user may have to log in first.
  if (isInvitation(link)) void until(session, () => connectionOf(session) === "connected").then(takeLink);
  else {
    takeLink();
    if (link) void follow(session, link);
  }
}

function renderApp(session: Session, link: Link | null): void {
  const isNewOwner = link !== null && "own" in link;
  showScreen(() => <App session={session} leave={() => void leave(session)} isNewOwner={isNewOwner} />);
}

/** Logs out and deletes the account's data from this browser. */
async function leave(session: Session): Promise<void> {
  await endPush(session);
  await session.forget();
  localSettings.name = "";
  localSettings.pendingFullName = "";
  localSettings.passwordSnoozedAt = 0;
  // This also clears the route.
  showScreen(() => null);
  location.reload();
}

async function showLogin(reason = ""): Promise<void> {
  isAtLogin = true;
  isInviteOnly ??= await areGuestsDisallowed();
  const { hash } = location;
  const link = linkOf(hash);
  const form = {
    isInviteOnly,
    reason,
    signIn,
    name: localSettings.name,
    fullName: localSettings.name && localSettings.pendingFullName,
  };
  // The key resets the form when the link changes.
  showScreen(() =>
    isInvitation(link) ? (
      <InvitationScreen key={hash} link={link} {...form} />
    ) : (
      <LoginScreen key={hash} link={link} {...form} />
    ),
  );
}

/** Returns the link in the address bar and removes it, because it may contain a secret. */
function takeLink(): Link | null {
  const link = linkOf(location.hash);
  if (!parseRoute(location.hash)) router.clearAddress();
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
  // Requests only work once the first conversation is open.
  await until(session, () => snapshot().active !== null);
  if ("room" in link) session.act({ open_by_name: link.room });
  else if ("message" in link) session.act({ open_message: link.message });
  else
    session.act({
      request: "own" in link ? { claim_ownership: link.own } : { accept_invitation: link.join },
    });
}

/** Resolves when `predicate` holds, or after `ms`. */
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
  showScreen(() => <p class="waiting">{t("app-start-failed", { reason })}</p>);
}

guardComposition();
// The service worker then finds the wasm module in the HTTP cache, instead of competing with its download.
register_service_worker(load_machine());
void startLanguage((isChosen) => {
  redraw();
  // The session has already put some texts into words.
  if (isChosen && !isAtLogin && !resetLink && !document.querySelector(UNSTORED))
    void currentSession?.reloadIfSafe();
}).then(() => {
  if (resetLink) showReset(resetLink);
  else if (localSettings.name) open().catch(fail);
  else void showLogin(localSettings.logoutReason);
});
// Connect while the user types their name or password.
addEventListener("input", () => {
  if (!currentSession) prepare_connection();
});
onLogout(() => {
  if (currentSession && !isAtLogin) void leave(currentSession);
});
// Handle links that are opened in this tab.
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
