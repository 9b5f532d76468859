// The root component: sidebar, conversation, member list and the open dialog. It renders the session's snapshot and
// holds only view state.

import { useCallback, useEffect, useLayoutEffect, useMemo, useReducer, useRef, useState } from "preact/hooks";
import type { Action, Snapshot } from "../types";
import { useBack } from "./input/back-button";
import { Composer } from "./composer/composer";
import { notify, shouldOfferNotifications, showMentionCount } from "./notifications";
import { MemberPanel } from "./layout/member-list";
import { ConversationHeader } from "./layout/conversation-header";
import { useOnScreenKeyboard, useShortcuts, useMedia, useOutage, useTick } from "./util/hooks";
import type { Shortcut } from "./input/shortcuts";
import { Sidebar } from "./layout/sidebar";
import { Timeline } from "./timeline/timeline";
import { totalMentions } from "./util/unread-counts";
import { NotificationBanner, ConnectionBanner } from "./layout/banners";
import { HealthBanner } from "./layout/health-banner";
import { type DialogState, ActiveDialog } from "./dialogs/active-dialog";
import { localSettings } from "./local-settings";
import { MessageWindow } from "./timeline/message-window";
import { PasswordReminder } from "./auth/password-reminder";
import type { ChatSession } from "./chat-session";

interface Props {
  session: ChatSession;
  /** Logs out and deletes the account's data from this browser. */
  leave: () => void;
  /** Whether the user opened the owner's link. They are then asked to name the chat. */
  isNewOwner?: boolean;
}

export function App({ session, leave, isNewOwner = false }: Props) {
  const [, redraw] = useReducer((drawn: number) => drawn + 1, 0);
  const draw = useCallback(() => redraw(undefined), []);
  const messageWindow = useMemo(() => new MessageWindow(session), [session]);
  const timeline = useRef<Timeline>(null);
  const composer = useRef<Composer>(null);
  const [open, setOpen] = useState<DialogState | null>(null);
  const [hasOffer, setOffer] = useState(false);
  const hasSidebar = useMedia("(min-width: 641px)");
  const hasMemberPanel = useMedia("(min-width: 1001px)");
  const hasKeys = useMedia("(hover: hover)");

  const snapshot = messageWindow.update(timeline.current?.anchor() ?? null);
  // After a reload, show the stored nickname until a server reports the current one.
  snapshot.me ||= localSettings.name;
  const { active: conversation, conversations: list, me, connection: connectionState } = snapshot;
  const mentions = totalMentions(list);
  const outage = useOutage(connectionState);
  useTick(connectionState === "connected" ? 60_000 : 1000, draw);

  const act = useCallback(
    (act: Action) => {
      composer.current?.flush();
      session.act(act);
      draw();
    },
    [session],
  );
  // Only with a hardware keyboard: an on-screen one would cover half of the messages.
  const focusComposer = () => {
    if (hasKeys) composer.current?.focus();
  };
  const go = (to: Action) => {
    setOpen(null);
    act(to);
    // Wait until the dialog has restored the focus.
    requestAnimationFrame(focusComposer);
  };
  const run = (text: string) => {
    act({ run_command: text });
    timeline.current?.toNewest();
  };

  useOnScreenKeyboard();
  // On a phone, Back leads from a conversation to the list, and only from there out of the app.
  useBack(hasSidebar || open === "home" ? null : () => setOpen("home"), "bottom");
  useEffect(() => {
    localSettings.name = me;
  }, [me]);
  // Subscribe before the first paint, so that no change is missed.
  useLayoutEffect(() => session.onChange(draw), [session]);
  useEffect(focusComposer, [hasKeys]);
  const { name: chatName, is_owner: isOwner } = snapshot.chat;
  useEffect(
    () => showMentionCount(mentions, conversation?.name ?? "", chatName),
    [mentions, conversation?.name, chatName],
  );
  useEffect(() => {
    if (isNewOwner && isOwner && chatName === null) setOpen("chat_name");
  }, [isNewOwner, isOwner]);
  useEffect(() => {
    return session.onNotification((one) => {
      notify(one, (conversationId) => act({ open: conversationId }));
      if (shouldOfferNotifications()) setOffer(true);
    });
  }, [session]);
  useShortcuts((what) => runShortcut(what, snapshot));

  function runShortcut(what: Shortcut, { conversations: list }: Snapshot) {
    if (what === "jump") setOpen("jump");
    else if (what === "next_unread") act("next_unread");
    else if (what === "first_unread") timeline.current?.toFirstUnread();
    else if (what === "newest") timeline.current?.toNewest();
    else if (what === "write") composer.current?.focus();
    else if ("scroll" in what) timeline.current?.scroll(what.scroll);
    else {
      const to = "nth" in what ? what.nth - 1 : list.findIndex((entry) => entry.is_active) + what.by;
      const conversationId = list[to]?.id;
      if (conversationId) act({ open: conversationId });
    }
  }

  const openUserCard = ({ account, nick }: { account: string; nick: string }, beside: Element) =>
    setOpen({ what: "person", beside: beside.getBoundingClientRect(), account, nick });
  const rooms = (
    <Sidebar
      snapshot={snapshot}
      go={(conversationId) => go({ open: conversationId })}
      jump={() => setOpen("jump")}
      browse={() => setOpen({ what: "browse", name: "" })}
      invite={() => setOpen("invite_all")}
      rename={() => setOpen("chat_name")}
      me={(beside) => setOpen({ what: "me", beside: beside.getBoundingClientRect() })}
    />
  );
  const memberList = conversation && "room" in conversation.id && (
    <MemberPanel
      memberList={conversation.members}
      me={me}
      now={snapshot.clock_ms}
      openUserCard={openUserCard}
    />
  );

  return (
    <div class="app">
      {hasSidebar && rooms}
      <main>
        {conversation && (
          <ConversationHeader
            conversation={conversation}
            isMuted={list.some((entry) => entry.is_active && entry.is_muted)}
            list={list}
            openSidebar={() => setOpen("list")}
            openMembers={() => setOpen("members")}
            openRoom={(beside) => setOpen({ what: "room", beside: beside.getBoundingClientRect() })}
            pins={() => run("/pins")}
          />
        )}
        <ConnectionBanner connectionState={connectionState} sinceMs={outage} />
        <HealthBanner problems={snapshot.problems} />
        {snapshot.offers_password && !(connectionState !== "connected" && "closed" in connectionState) && (
          <PasswordReminder isOwner={isOwner} onAccept={() => setOpen({ what: "account" })} />
        )}
        {hasOffer && <NotificationBanner onDone={() => setOffer(false)} />}
        {conversation && (
          <Timeline
            handle={timeline}
            conversation={conversation}
            now={snapshot.clock_ms}
            messageWindow={messageWindow}
            session={session}
            redraw={draw}
            actions={{
              openUserCard,
              retry: (id) => act({ retry: id }),
              dismiss: (id) => act({ dismiss: id }),
            }}
          />
        )}
        {conversation && (
          <Composer
            handle={composer}
            conversation={conversation}
            session={session}
            onMount={focusComposer}
            onSent={() => timeline.current?.toNewest()}
            onKeys={() => setOpen("keys")}
            onPassword={(intent) => setOpen({ what: "account", intent })}
          />
        )}
        {!conversation && <p class="waiting">Loading…</p>}
      </main>
      {hasMemberPanel && memberList && (
        <aside aria-label={`Members of ${conversation.name}`}>{memberList}</aside>
      )}
      {open &&
        !((open === "list" || open === "home") && hasSidebar) &&
        !(open === "members" && (hasMemberPanel || !memberList)) && (
          <ActiveDialog
            {...{ open, snapshot, session, leave, list: rooms, memberList, act, go, command: run, setOpen }}
          />
        )}
    </div>
  );
}
