// The root component: sidebar, conversation, side panel and the open dialog. It renders the session's snapshot and
// holds only view state.

import { useCallback, useEffect, useLayoutEffect, useMemo, useReducer, useRef, useState } from "preact/hooks";
import type { Action, ActiveConversation, ActivityFilter, Request, Snapshot } from "../types";
import { router } from "./routing/router";
import { useRouting } from "./routing/use-routing";
import { Composer, withThreadDraft } from "./composer/composer";
import { openingOf, showMentionCount } from "./notifications";
import { useNotifications } from "./use-notifications";
import { MemberPanel } from "./layout/member-list";
import { ConversationHeader } from "./layout/conversation-header";
import {
  useAfterRender,
  useOnScreenKeyboard,
  useShortcuts,
  useMedia,
  useOutage,
  useTick,
} from "./util/hooks";
import type { Shortcut } from "./input/shortcuts";
import { Sidebar } from "./layout/sidebar";
import { Timeline } from "./timeline/timeline";
import { totalMentions } from "./util/unread-counts";
import { NotificationBanner, ConnectionBanner, SitesNote } from "./layout/banners";
import { HealthBanner } from "./layout/health-banner";
import { type DialogState, ActiveDialog } from "./dialogs/active-dialog";
import { localSettings } from "./local-settings";
import { MessageWindow } from "./timeline/message-window";
import { PasswordReminder } from "./auth/password-reminder";
import { TypingIndicator } from "./composer/composer-bars";
import { editedEntry, isInThread } from "./messages/message-actions";
import { focusLastVisible } from "./messages/message-focus";
import { useMessageActions } from "./messages/use-message-actions";
import { UrgentBanner } from "./messages/urgency";
import { ActivityPanel } from "./activity/activity-panel";
import { describePause } from "./dialogs/notifications";
import { ShownEntries } from "./timeline/shown-entries";
import { SearchPanel } from "./search/search-panel";
import { ThreadPanel } from "./thread/thread-panel";
import { clickedMessage } from "./util/links";
import { FileLayer } from "./files/file-layer";
import { Files, FilesContext } from "./files/files";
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
  const afterRender = useAfterRender();
  const messageWindow = useMemo(() => new MessageWindow(session), [session]);
  const shown = useMemo(() => new ShownEntries(session), [session]);
  const timeline = useRef<Timeline>(null);
  const composer = useRef<Composer>(null);
  /** The composer that replaces the thread's own while one of its messages is edited. */
  const threadEditor = useRef<Composer>(null);
  const threadComposer = useRef<Composer>(null);
  const searchField = useRef<HTMLInputElement>(null);
  /** Whether the search is shown. While it is hidden, the session keeps its results. */
  const [isSearching, setSearching] = useState(false);
  const [requestedDialog, setOpen] = useState<DialogState | null>(null);
  const hasSidebar = useMedia("(min-width: 641px)");
  const isWide = useMedia("(min-width: 1001px)");
  const hasKeys = useMedia("(hover: hover)");

  const snapshot = messageWindow.update(timeline.current?.anchor() ?? null);
  // After a reload, show the stored nickname until a server reports the current one.
  snapshot.me ||= localSettings.name;
  const { active: conversation, conversations: list, me, connection: connectionState, activity } = snapshot;
  const mentions = totalMentions(snapshot);
  const hasThread = Boolean(conversation?.thread);
  // The search takes the thread's place until it is closed.
  if (conversation && isSearching) conversation.thread = null;
  const thread = conversation?.thread ?? null;
  // Activity returns when a search or a thread that was opened over it is closed.
  const activityPanel = isSearching || thread ? null : (activity?.panel ?? null);
  const hasPanel = isSearching || thread !== null || activityPanel !== null;
  const hasMemberPanel = isWide && !hasPanel;
  const isRoom = conversation !== null && "room" in conversation.id;
  // A drawer is hidden while there is space for its content.
  const isHidden = ({ kind }: DialogState) =>
    kind === "members"
      ? hasMemberPanel || !isRoom
      : hasSidebar && (kind === "conversations" || kind === "home");
  const open = requestedDialog && !isHidden(requestedDialog) ? requestedDialog : null;
  const isCovered = hasPanel && !isWide;
  const hasDrawer = open?.kind === "conversations" || open?.kind === "home";
  const isEditingInThread =
    conversation !== null && thread !== null && isInThread(conversation, editedEntry(conversation));
  const selected = open && open.kind !== "viewer" && "entry" in open ? open.entry : null;
  const files = useMemo(() => new Files(session), [session]);
  const outage = useOutage(connectionState);
  useTick(connectionState === "connected" ? 60_000 : 1000, draw);

  const act = useCallback(
    (act: Action) => {
      composer.current?.flush();
      threadEditor.current?.flush();
      threadComposer.current?.flush();
      session.act(act);
      draw();
    },
    [session],
  );
  const focusField = (isInThread: boolean) =>
    (isInThread ? (threadEditor.current ?? threadComposer.current) : composer.current)?.focus();
  // Only with a hardware keyboard: an on-screen one would cover half of the messages.
  const focusComposer = () => {
    if (hasKeys) composer.current?.focus();
  };
  /** Closes a search or Activity that would hide the conversation. */
  const uncover = () => {
    if (!isCovered) return;
    setSearching(false);
    if (activity?.panel) act({ attention: "close_activity" });
  };
  const go = (to: Action) => {
    setOpen(null);
    act(to);
    uncover();
    afterRender(focusComposer);
  };
  const send = (request: Request) => {
    act({ request });
    timeline.current?.toEnd();
  };
  const openUserCard = ({ account, nick }: { account: string; nick: string }, beside: Element) =>
    setOpen({ kind: "person", beside: beside.getBoundingClientRect(), account, nick });
  const { actions, toast } = useMessageActions({
    conversation,
    act,
    openUserCard,
    openDialog: setOpen,
    focusComposer: focusField,
    onThreadOpened: () => {
      setSearching(false);
      if (hasKeys) afterRender(() => threadComposer.current?.focus());
    },
  });

  const openSearch = () => {
    setSearching(true);
    afterRender(() => {
      if (hasKeys || !snapshot.search) searchField.current?.focus();
      searchField.current?.select();
    });
  };
  /** Closes a search or a thread that would hide Activity. */
  const revealActivity = () => {
    setSearching(false);
    if (isEditingInThread) act("cancel_composer_mode");
    if (hasThread) act("close_thread");
  };
  const openActivity = (filter: ActivityFilter) => {
    if (!activity) return;
    setOpen(null);
    revealActivity();
    act({ attention: { open_activity: filter } });
    afterRender(() => document.querySelector<HTMLElement>(".activity")?.focus());
  };
  const closePanel = () => {
    router.dismissPanel();
    if (isEditingInThread) act("cancel_composer_mode");
    act(isSearching ? "close_search" : thread ? "close_thread" : { attention: "close_activity" });
    setSearching(false);
    afterRender(focusComposer);
  };
  const followLink = (event: MouseEvent) => {
    const link = clickedMessage(event, (origin) => session.hasOrigin(origin));
    if (link === null) return;
    event.preventDefault();
    uncover();
    if (isCovered) act("close_thread");
    act({ open_message: link });
  };

  useOnScreenKeyboard();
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
    if (isNewOwner && isOwner && chatName === null) setOpen({ kind: "chat_name" });
  }, [isNewOwner, isOwner]);
  const { hasOffer, urgent, hideUrgent } = useNotifications(session, snapshot, go);
  // A slash command can start a search, or open a thread or Activity, too.
  useLayoutEffect(() => {
    if (snapshot.search) setSearching(true);
  }, [snapshot.search?.query]);
  useLayoutEffect(() => {
    if (hasThread) setSearching(false);
  }, [hasThread]);
  useLayoutEffect(() => {
    if (activity?.panel) revealActivity();
  }, [activity?.panel?.filter]);
  const wasEditingInThread = useRef(false);
  useLayoutEffect(() => {
    if (wasEditingInThread.current && !isEditingInThread && hasKeys) threadComposer.current?.focus();
    wasEditingInThread.current = isEditingInThread;
  }, [isEditingInThread]);
  useRouting({
    session,
    snapshot,
    dialog: open,
    isSearching,
    hasSidebar,
    act,
    setDialog: setOpen,
    setSearching,
    redraw: draw,
    onSwitched: () => afterRender(focusComposer),
  });
  useShortcuts((shortcut) => runShortcut(shortcut, snapshot));

  function runShortcut(shortcut: Shortcut, { conversations: list }: Snapshot) {
    if (shortcut === "jump") setOpen({ kind: "switcher" });
    else if (shortcut === "next_unread") act("next_unread");
    else if (shortcut === "first_unread") timeline.current?.toFirstUnread();
    else if (shortcut === "newest") timeline.current?.toNewest();
    else if (shortcut === "search") openSearch();
    else if (shortcut === "activity") openActivity("all");
    else if (shortcut === "select_message") selectMessage();
    else if (shortcut === "escape") escape();
    else if (shortcut === "write") focusField(isCovered || isEditingInThread);
    else if ("scroll" in shortcut) timeline.current?.scroll(shortcut.scroll);
    else {
      const to =
        "nth" in shortcut ? shortcut.nth - 1 : list.findIndex((entry) => entry.is_active) + shortcut.by;
      const conversationId = list[to]?.id;
      if (conversationId) act({ open: conversationId });
    }
  }

  /** Selects a message of the thread if the user is in it, or else of the conversation. */
  function selectMessage() {
    const list =
      document.querySelector(isCovered ? ".thread" : ".panel:focus-within .thread") ??
      document.querySelector(".log");
    if (list) focusLastVisible(list);
  }

  /** Undoes the most specific thing first. */
  function escape() {
    const focused = document.activeElement;
    const isInPanel = isCovered || Boolean(focused?.closest(".panel"));
    if (hasKeys && focused?.closest(".message") && focused.matches(":focus-visible")) focusField(isInPanel);
    else if (isEditingInThread) threadEditor.current?.cancelMode();
    else if (isInPanel && thread?.composer_mode) threadComposer.current?.cancelMode();
    else if (!isInPanel && conversation?.composer_mode) composer.current?.cancelMode();
    else if (hasPanel) closePanel();
    else timeline.current?.toNewest();
  }

  const composerOf = (
    conversation: ActiveConversation,
    id: string,
    handle: typeof composer,
    onMount: () => void,
  ) => (
    <Composer
      {...{ handle, id, conversation, session, onMount }}
      isInThread={handle === threadComposer}
      canBeUrgent={activity !== null && handle === composer}
      redraw={draw}
      onSent={() => (handle === threadComposer ? draw() : timeline.current?.toEnd())}
      onKeys={() => setOpen({ kind: "shortcuts" })}
      onAttach={(source) => files.pick(source, handle === threadComposer)}
      onPassword={(intent) => setOpen({ kind: "account", intent })}
      onEmptyEdit={(entry) => setOpen({ kind: "delete_message", entry, beside: new DOMRect() })}
    />
  );
  const rooms = (
    <Sidebar
      snapshot={snapshot}
      go={(conversationId) => go({ open: conversationId })}
      filter={activityPanel?.filter ?? null}
      openActivity={openActivity}
      markAllRead={() => act({ attention: "mark_everything_read" })}
      openNotifications={() => setOpen({ kind: "notifications" })}
      jump={() => setOpen({ kind: "switcher" })}
      browse={() => setOpen({ kind: "browse" })}
      invite={() => setOpen({ kind: "invite" })}
      rename={() => setOpen({ kind: "chat_name" })}
      me={(beside) => setOpen({ kind: "profile", beside: beside.getBoundingClientRect() })}
    />
  );
  const memberList = isRoom && (
    <MemberPanel
      memberList={conversation.members}
      me={me}
      now={snapshot.clock_ms}
      openUserCard={openUserCard}
    />
  );

  const app = (
    <div class="app" onClick={followLink}>
      {hasSidebar && rooms}
      <main inert={isCovered}>
        {conversation && (
          <ConversationHeader
            conversation={conversation}
            isMuted={list.some((entry) => entry.is_active && entry.is_muted)}
            list={list}
            mentions={mentions}
            pause={activity && describePause(activity.notifications, snapshot.clock_ms)}
            openNotifications={() => setOpen({ kind: "notifications" })}
            openSidebar={() => setOpen({ kind: "conversations" })}
            openMembers={hasMemberPanel ? null : () => setOpen({ kind: "members" })}
            openSearch={openSearch}
            openRoom={(beside) => setOpen({ kind: "room", beside: beside.getBoundingClientRect() })}
            pins={() => send("list_pins")}
          />
        )}
        <ConnectionBanner connectionState={connectionState} sinceMs={outage} />
        <SitesNote away={snapshot.sites_away} />
        <HealthBanner problems={snapshot.problems} />
        {snapshot.offers_password && !(connectionState !== "connected" && "closed" in connectionState) && (
          <PasswordReminder isOwner={isOwner} onAccept={() => setOpen({ kind: "account" })} />
        )}
        {urgent && <UrgentBanner message={urgent} open={() => go(openingOf(urgent))} dismiss={hideUrgent} />}
        {hasOffer && (
          <NotificationBanner
            session={session}
            explain={() => setOpen({ kind: "home_screen" })}
            onDone={draw}
          />
        )}
        {conversation && (
          <Timeline
            handle={timeline}
            conversation={conversation}
            now={snapshot.clock_ms}
            messageWindow={messageWindow}
            shown={shown}
            session={session}
            redraw={draw}
            actions={actions}
            selected={selected}
            isCovered={isCovered || hasDrawer}
          />
        )}
        {conversation && (
          <div class="composer-slot" inert={isEditingInThread}>
            {composerOf(conversation, "composer", composer, focusComposer)}
            <TypingIndicator names={conversation.typing} />
          </div>
        )}
        {!conversation && <p class="waiting">Loading…</p>}
      </main>
      {hasMemberPanel && memberList && (
        <aside aria-label={`Members of ${conversation.name}`}>{memberList}</aside>
      )}
      {isSearching && (
        <SearchPanel
          field={searchField}
          snapshot={snapshot}
          act={act}
          isCovering={isCovered}
          onClose={closePanel}
        />
      )}
      {activity && activityPanel && (
        <ActivityPanel
          panel={activityPanel}
          unread={activity.unread}
          now={snapshot.clock_ms}
          act={(attention) => act({ attention })}
          open={(id) => {
            act({ attention: { open_item: id } });
            uncover();
          }}
          isCovering={isCovered}
          onClose={closePanel}
        />
      )}
      {conversation && thread && (
        <ThreadPanel
          {...{ conversation, thread, selected, actions, shown }}
          now={snapshot.clock_ms}
          hasActivity={activity !== null}
          isCovered={hasDrawer}
          isCovering={isCovered}
          onClose={closePanel}
        >
          {isEditingInThread &&
            composerOf(conversation, "thread-editor", threadEditor, () => threadEditor.current?.focus())}
          <div hidden={isEditingInThread}>
            {composerOf(withThreadDraft(conversation), "thread", threadComposer, () => undefined)}
          </div>
        </ThreadPanel>
      )}
      {conversation && (
        <FileLayer
          {...{ files, conversation, act }}
          viewed={open?.kind === "viewer" ? open.entry : null}
          setViewed={(entry) => setOpen(entry === null ? null : { kind: "viewer", entry })}
          onSent={() => timeline.current?.toEnd()}
        />
      )}
      <p class="toast" role="status">
        {toast}
      </p>
      {open && (
        <ActiveDialog
          {...{ open, snapshot, session, leave, list: rooms, memberList, act, go, send, setOpen }}
          messageActions={actions}
        />
      )}
    </div>
  );
  return <FilesContext.Provider value={files}>{app}</FilesContext.Provider>;
}
