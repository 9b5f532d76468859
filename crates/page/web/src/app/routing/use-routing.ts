// Connects the app to the router. Commands and servers also switch conversations, so the route is derived from what is
// shown. Only Back, Forward and a reload work the other way round.

import { useLayoutEffect, useRef } from "preact/hooks";
import type { Action, Snapshot, Thread, TimelineEntry } from "../../types";
import { filterNamed } from "../activity/activity-panel";
import { type ChatSession, conversationKey } from "../chat-session";
import type { DialogState } from "../dialogs/active-dialog";
import { isMedia } from "../files/viewer";
import { editedEntry, isInThread, threadEntries } from "../messages/message-actions";
import { searchActions } from "../search/search-query";
import { type Panel, type Route, dialogNamed } from "./route";
import { router } from "./router";

/** How far back a thread's first message is looked for before the timeline jumps to it. */
const THREAD_ROOT_ENTRIES = 500;

/** The app's state in its latest render. */
interface AppState {
  session: ChatSession;
  snapshot: Snapshot;
  dialog: DialogState | null;
  isSearching: boolean;
  hasSidebar: boolean;
  act: (action: Action) => void;
  setDialog: (dialog: DialogState | null) => void;
  setSearching: (isSearching: boolean) => void;
  redraw: () => void;
  /** Called when a route has switched conversations. */
  onSwitched: () => void;
}

/** Work that yields to wait for the next render. */
type Steps<Result = void> = Generator<void, Result>;

export function useRouting(state: AppState): void {
  const app = useRef(state);
  app.current = state;
  const restoring = useRef<Steps | null>(null);
  const report = () => {
    restoring.current = null;
    if (app.current.snapshot.active) router.show(routeOf(app.current));
  };
  useLayoutEffect(() => {
    const stop = router.start((route) => {
      restoring.current = restore(route, () => app.current);
      app.current.redraw();
    }, !state.hasSidebar);
    // What a route names may never load, and must not interrupt a user who has moved on.
    const cancel = () => restoring.current && report();
    const events = ["pointerdown", "click", "input"];
    for (const event of events) addEventListener(event, cancel, true);
    return () => {
      for (const event of events) removeEventListener(event, cancel, true);
      stop();
    };
  }, []);
  useLayoutEffect(() => {
    if (!restoring.current || restoring.current.next().done) report();
  });
}

const entriesOf = (active: Snapshot["active"]): TimelineEntry[] =>
  active ? [...active.entries, ...threadEntries(active)] : [];

/** A link that leads to the thread. A reply's will do if the first message is gone. */
const linkOf = ({ root, replies }: Thread) => root?.link ?? replies[0]?.link ?? "";

function routeOf({ snapshot: { active, search, activity }, dialog, isSearching }: AppState): Route {
  if (dialog?.kind === "home") return {};
  let panel: Panel | undefined;
  if (isSearching) panel = { kind: "search", value: search?.query ?? "" };
  else if (active?.thread) panel = { kind: "thread", value: linkOf(active.thread) };
  else if (activity?.panel?.filter === "saved") panel = { kind: "saved", value: "" };
  else if (activity?.panel) panel = { kind: "activity", value: activity.panel.filter };
  const viewer =
    dialog?.kind === "viewer" ? entriesOf(active).find(({ id }) => id === dialog.entry) : undefined;
  return {
    conversation: active?.id,
    panel,
    dialog: dialogNamed(dialog?.kind),
    viewer: viewer?.link ?? undefined,
  };
}

function* restore({ conversation, panel, dialog, viewer }: Route, app: () => AppState): Steps {
  if (app().dialog?.kind === "home") app().setDialog(null);
  while (!app().snapshot.active) yield;
  if (conversation) {
    const key = conversationKey(conversation);
    const listed = () => app().snapshot.conversations.find(({ id }) => conversationKey(id) === key);
    while (!listed()) yield;
    if (!listed()?.is_active) {
      app().act({ open: conversation });
      app().onSwitched();
      yield;
    }
  }
  // These send requests when they open, so they wait for the first response from a server.
  while ((panel ?? dialog ?? viewer) && app().snapshot.clock_ms === 0) yield;
  yield* restorePanel(panel, app);
  if (viewer) {
    const { id } = yield* loadMessage(viewer, app, app().snapshot);
    // The file's ticket arrives after its message.
    while (!entriesOf(app().snapshot.active).some((entry) => entry.id === id && isMedia(entry))) yield;
    app().setDialog({ kind: "viewer", entry: id });
  } else if (dialog) {
    if (app().dialog?.kind !== dialog) app().setDialog({ kind: dialog });
  } else if (!conversation && !panel && !app().hasSidebar) app().setDialog({ kind: "home" });
  app().redraw();
  yield;
}

function* restorePanel(panel: Panel | undefined, app: () => AppState): Steps {
  const { session, snapshot, act, isSearching, setSearching } = app();
  setSearching(panel?.kind === "search");
  if (panel?.kind === "search") {
    if (panel.value !== (snapshot.search?.query ?? "")) searchActions(panel.value).forEach(act);
    return;
  }
  if (isSearching) {
    act("close_search");
    yield;
  }
  const { active } = app().snapshot;
  if (active?.thread) {
    if (panel?.kind === "thread" && panel.value === linkOf(active.thread)) return;
    if (isInThread(active, editedEntry(active))) act("cancel_composer_mode");
    act("close_thread");
  }
  if (panel?.kind === "activity" || panel?.kind === "saved") {
    while (!app().snapshot.activity) yield;
    act({ attention: { open_activity: panel.kind === "saved" ? "saved" : filterNamed(panel.value) } });
    yield;
    return;
  }
  if (!panel && snapshot.activity?.panel) act({ attention: "close_activity" });
  if (!panel?.value) return;
  const recent = session.show({ count: THREAD_ROOT_ENTRIES, last: null });
  const root = yield* loadMessage(panel.value, app, recent);
  act({ open_thread: root.id });
  yield;
}

/** Finds a message in the snapshot, or else jumps to it. */
function* loadMessage(link: string, app: () => AppState, snapshot: Snapshot): Steps<TimelineEntry> {
  const findIn = ({ active }: Snapshot) => entriesOf(active).find((entry) => entry.link === link);
  let entry = findIn(snapshot);
  if (!entry) app().act({ open_message: link });
  while (!entry) {
    yield;
    entry = findIn(app().snapshot);
  }
  return entry;
}
