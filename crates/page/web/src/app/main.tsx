// Opens the page: a person who was here before sees his room at once, a new one gives a name.

import "./app.css";
import { render } from "preact";
import { keep_page } from "../service-worker/register";
import { type Coming, Session } from "../session/session";
import type { ConnectionState } from "../types";
import { App } from "./app";
import { guardComposition } from "./input/ime-guard";
import { Enter, NameTaken } from "./auth/login-screen";
import { areGuestsOut } from "./auth/guest-policy";
import { Invitation } from "./auth/invitation-screen";
import { type Link, letsIn, linkOf } from "./util/links";
import { onLogout, own } from "./local-settings";
import { requestPersistentStorage } from "./auth/password-reminder";
import { type ResetLink, ResetScreen, resetLinkOf } from "./auth/password-reset";
import { type Talk, keyOf } from "./chat-session";

/** A person waits at the door until a server has let him in. After this long he is told why none does. */
const PATIENCE_MS = 5000;
/** A link to somebody leads there only within this time. */
const LIST_MS = 30_000;

let session: Session | undefined;
/** Whether nobody is in yet, or any more. */
let isAtDoor = false;
/** Whether guests need an invitation here, as it was when somebody first came to the door. */
let isShut: boolean | undefined;
/** The reset link whose screen is shown. */
let resetLink = resetLinkOf(location.hash);
/** Whether the latest attempt to join ended because the name belongs to an account. */
let isNameTaken = false;

async function begin(coming: Coming): Promise<Session> {
  const how = { ...coming, device: own.device, link: location.hash.slice(1), checks_name: true };
  isNameTaken = false;
  if (session) {
    await session.come(how);
    return session;
  }
  session = await Session.open(how);
  session.onLocked((why, lock) => {
    isNameTaken = lock === "name_taken";
    if (lock === "locked") own.logoutReason = why;
    if (!resetLink) void door(own.logoutReason || why);
  });
  return session;
}

/** Who was here before. */
async function open(): Promise<void> {
  show(await begin({ name: own.name }));
}

/** Somebody gave a name at the door, perhaps with a password. */
async function come(coming: Coming): Promise<void> {
  const talk = await begin(coming);
  const isDecided = () => standingOf(talk) === "connected" || endOf(standingOf(talk)) !== null;
  await until(talk, isDecided, PATIENCE_MS);
  const why = endOf(standingOf(talk));
  if (why !== null) throw isNameTaken ? new NameTaken(why) : new Error(why);
  enter(talk, coming.name ?? "");
}

/** Shows the chat to a user who has just joined or logged in. */
function enter(talk: Session, name: string): void {
  own.name = name;
  own.logoutReason = "";
  requestPersistentStorage();
  show(talk);
}

function showReset({ secret, name }: ResetLink): void {
  // It never gives up: another attempt would find the link already used.
  const reset = async (password: string, report: (why: string) => void) => {
    const talk = await begin({ name: name ?? "", password, reset: secret });
    const failure = () => {
      const { status } = talk.affairs();
      return typeof status === "object" ? status.failed : endOf(standingOf(talk));
    };
    const waiting = setInterval(() => {
      const state = standingOf(talk);
      if (state !== "connected" && "connecting" in state)
        report(`Still trying. ${state.connecting.errors.join("; ")}`);
    }, PATIENCE_MS);
    await until(talk, () => failure() !== null || standingOf(talk) === "connected");
    clearInterval(waiting);
    const why = failure();
    if (why !== null) throw new Error(why);
    resetLink = null;
    takeLink();
    enter(talk, name ?? "");
  };
  const cancel = () => {
    takeLink();
    location.reload();
  };
  render(<ResetScreen {...{ name, reset, cancel }} current={own.name} />, document.body);
}

const standingOf = (talk: Talk): ConnectionState => talk.show({ count: 0, last: null }).connection;

/** Why a session is over, if it is. */
const endOf = (standing: ConnectionState) =>
  standing !== "connected" && "closed" in standing ? standing.closed : null;

function show(talk: Session): void {
  isAtDoor = false;
  const link = linkOf(location.hash);
  renderApp(talk, link);
  // The session itself uses invitations, since some doors are shut without one. An invitation stays in the address
  // until a server has let its person in: he may have to log in first.
  if (letsIn(link)) void until(talk, () => standingOf(talk) === "connected").then(takeLink);
  else {
    takeLink();
    if (link) void follow(talk, link);
  }
}

function renderApp(talk: Session, link: Link | null): void {
  const isNewOwner = link !== null && "own" in link;
  render(<App talk={talk} leave={() => void leave(talk)} isNewOwner={isNewOwner} />, document.body);
}

/** Forgets here who the person was. */
async function leave(talk: Session): Promise<void> {
  await talk.forget();
  own.name = "";
  own.passwordSnoozedAt = 0;
  location.reload();
}

async function door(why = ""): Promise<void> {
  isAtDoor = true;
  isShut ??= await areGuestsOut();
  const { hash } = location;
  const link = linkOf(hash);
  // Another link begins a new form.
  if (letsIn(link)) {
    render(<Invitation key={hash} {...{ link, isShut, why, come }} name={own.name} />, document.body);
    return;
  }
  render(
    <Enter key={hash} link={link} isShut={isShut} name={own.name} why={why} come={come} />,
    document.body,
  );
}

/** Where the address leads. The link is taken out of it, so that no secret stays there. */
function takeLink(): Link | null {
  const link = linkOf(location.hash);
  history.replaceState(history.state, "", location.pathname);
  return link;
}

async function follow(talk: Talk, link: Link): Promise<void> {
  const screen = () => talk.show({ count: 0, last: null });
  if ("person" in link) {
    const key = keyOf(link);
    const isListed = () => screen().conversations.some((entry) => keyOf(entry.id) === key);
    await until(talk, isListed, LIST_MS);
    if (isListed()) talk.act({ open: link });
    return;
  }
  // Commands are not understood before the first conversation is there.
  await until(talk, () => screen().active !== null);
  if ("room" in link) talk.act({ open_by_name: link.room });
  else talk.act({ run_command: "own" in link ? `/own ${link.own}` : `/accept ${link.join}` });
}

/** Waits until that is so, or for that long. */
function until(talk: Talk, isSo: () => boolean, ms?: number): Promise<void> {
  return new Promise((resolve) => {
    const stop = talk.onChange(() => isSo() && end());
    const end = () => {
      stop();
      resolve();
    };
    if (ms !== undefined) setTimeout(end, ms);
    if (isSo()) end();
  });
}

function fail(error: unknown): void {
  const why = error instanceof Error ? error.message : String(error);
  render(<p class="waiting">The app couldn't start: {why}</p>, document.body);
}

guardComposition();
keep_page();
if (resetLink) showReset(resetLink);
else if (own.name) open().catch(fail);
else void door();
onLogout(() => {
  if (session && !isAtDoor) void leave(session);
});
// A link that is opened while this page is open.
addEventListener("hashchange", () => {
  if (resetLink || resetLinkOf(location.hash)) {
    location.reload();
    return;
  }
  if (isAtDoor) {
    void door();
    return;
  }
  const link = own.name && session ? takeLink() : null;
  if (!link || !session) return;
  renderApp(session, link);
  void follow(session, link);
});
