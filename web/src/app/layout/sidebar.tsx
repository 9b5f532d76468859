// The sidebar: Activity, Saved and People, the user's conversations, and their profile. It is a phone's home page.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { OwnCallBar } from "../calls/calls";
import type { ConversationSummary, Snapshot } from "../../types";
import { conversationKey } from "../chat-session";
import { Avatar } from "../components/avatar";
import { ClusterLogo } from "../components/cluster-logo";
import { Confirm } from "../components/confirm";
import { Icon, IconButton } from "../components/icon";
import { describePause } from "../dialogs/notifications";
import { ExternalNote } from "../external/external-note";
import { useRovingFocus } from "../input/roving-focus";
import { labelOf } from "../input/shortcuts";
import { useNavigation } from "../navigation";
import { bareName } from "../people/names";
import { Status } from "../people/status";
import { usePeople } from "../people/use-people";
import { ConversationRow } from "./conversation-row";
import { store } from "../people/store";

const SECTIONS = ["favourites", "rooms", "direct"] as const;
type Section = (typeof SECTIONS)[number];

function sectionOf(entry: ConversationSummary): Section {
  if (entry.is_favourite) return "favourites";
  return "person" in entry.id || entry.group ? "direct" : "rooms";
}

/** The conversations from top to bottom, which is also the order of their keyboard shortcuts. */
export const inSidebarOrder = (list: ConversationSummary[]): ConversationSummary[] =>
  SECTIONS.flatMap((section) =>
    list.filter(
      (entry) =>
        sectionOf(entry) === section && (entry.is_active || !(entry.is_archived || entry.is_dormant)),
    ),
  );

/** `children` go above the conversations. */
export function Sidebar({ snapshot, children }: { snapshot: Snapshot; children?: ComponentChildren }) {
  const { openDialog } = useNavigation();
  const { servers, chat, activity } = snapshot;
  const pause = activity && describePause(activity.notifications, snapshot.clock_ms);
  const name = (
    <b>
      <bdi>{chat.name ?? "chatty"}</bdi>
    </b>
  );
  return (
    <nav class="sidebar" aria-label={t("shell-conversations")}>
      <header>
        <button
          class="open-connection"
          aria-label={t("shell-connection")}
          title={t("shell-connection")}
          aria-haspopup="dialog"
          onClick={() => openDialog({ kind: "connection" })}
        >
          <ClusterLogo servers={servers} />
        </button>
        {chat.can_administer ? (
          <button
            onClick={() => openDialog({ kind: "admin" })}
            aria-haspopup="dialog"
            title={t("admin-title")}
          >
            {name}
            <Icon name="settings" />
            <span class="visually-hidden"> {t("admin-title")}</span>
          </button>
        ) : (
          name
        )}
      </header>
      <button class="jump" onClick={() => openDialog({ kind: "switcher" })}>
        {t("shell-jump")} <kbd>{labelOf("Ctrl K")}</kbd>
      </button>
      {children}
      <Conversations snapshot={snapshot} />
      {pause && (
        <button class="paused" onClick={() => openDialog({ kind: "notifications" })} aria-haspopup="dialog">
          <Icon name="moon" />
          {pause}
        </button>
      )}
      <OwnCallBar />
      <OwnProfile nick={snapshot.me} />
    </nav>
  );
}

function Conversations({
  snapshot: { conversations, activity, chat, clock_ms: now },
}: {
  snapshot: Snapshot;
}) {
  const { openDialog } = useNavigation();
  const list = inSidebarOrder(conversations);
  const active = list.find((entry) => entry.is_active);
  const roving = useRovingFocus(
    list.map((entry) => conversationKey(entry.id)),
    active && conversationKey(active.id),
  );
  const hasUnread =
    activity !== null && (activity.unread > 0 || list.some((entry) => entry.unread + entry.mentions > 0));
  const part = (section: Section, heading: string, buttons?: ComponentChildren) => (
    <section>
      <div class="section-heading">
        <h2 id={`list-${section}`}>{heading}</h2>
        {buttons}
      </div>
      <ul aria-labelledby={`list-${section}`}>
        {list.map(
          (entry, at) =>
            sectionOf(entry) === section && (
              <li key={conversationKey(entry.id)}>
                <ConversationRow entry={entry} nth={at + 1} row={roving.row(conversationKey(entry.id))} />
              </li>
            ),
        )}
      </ul>
    </section>
  );
  const plus = (label: string, kind: "browse" | "group") => (
    <IconButton icon="plus" label={label} opensDialog onClick={() => openDialog({ kind })} />
  );
  return (
    <div class="rooms" onKeyDown={roving.onKeyDown}>
      {list.some((entry) => sectionOf(entry) === "favourites") && part("favourites", t("shell-favourites"))}
      {part(
        "rooms",
        t("shell-rooms"),
        <>
          {hasUnread && <MarkAllRead />}
          {!chat.external && plus(t("shell-browse"), "browse")}
        </>,
      )}
      {part("direct", t("shell-direct-messages"), plus(t("shell-new-message"), "group"))}
      {conversations.some((entry) => entry.is_dormant) && (
        <button class="action" onClick={() => openDialog({ kind: "switcher" })} aria-haspopup="dialog">
          <Icon name="search" />
          {t("imported-older-conversations")}
        </button>
      )}
      {chat.external && <ExternalNote terms={chat.external} now={now} />}
      {(chat.can_invite || store.session?.allowsGuests()) && (
        <button class="action" onClick={() => openDialog({ kind: "invite" })} aria-haspopup="dialog">
          <Icon name="add_person" />
          {t("shell-invite")}
        </button>
      )}
    </div>
  );
}

function MarkAllRead() {
  const { act } = useNavigation();
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <IconButton icon="check" label={t("shell-read-all")} opensDialog onClick={() => setAsking(true)} />
      {isAsking && (
        <Confirm
          title={t("shell-read-all-question")}
          action={t("shell-read-all-confirm")}
          onConfirm={() => act({ attention: "mark_everything_read" })}
          onClose={() => setAsking(false)}
        >
          {t("shell-read-all-effect")}
        </Confirm>
      )}
    </>
  );
}

function OwnProfile({ nick }: { nick: string }) {
  const profile = usePeople().me();
  const name = bareName({ nick }, profile);
  const { openDialog } = useNavigation();
  return (
    <button
      class="me"
      aria-haspopup="dialog"
      onClick={(event) =>
        openDialog({ kind: "profile", beside: event.currentTarget.getBoundingClientRect() })
      }
    >
      <Avatar {...(profile ?? { nick })} hasPresence />
      <span class="person-text">
        <bdi>{name}</bdi>
        {profile?.status && (
          <small>
            <Status status={profile.status} />
          </small>
        )}
      </span>
      <span class="visually-hidden"> {t("shell-own-profile")}</span>
    </button>
  );
}
