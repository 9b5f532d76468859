// Unread, Activity, Saved and People: a list in the sidebar, and tabs on a phone.

import { t } from "../../i18n";
import type { Snapshot } from "../../types";
import { Icon, type IconName } from "../components/icon";
import { useNavigation } from "../navigation";
import type { PanelName } from "../routing/route";
import { isUnread, waitingCount } from "../util/unread-counts";
import { Count } from "./conversation-row";

interface Props {
  snapshot: Snapshot;
  /** The panel on screen. */
  shown: PanelName | undefined;
}

interface Place {
  kind: "unread" | "activity" | "saved" | "people";
  icon: IconName;
  label: string;
  unread: number;
  /** Whether it has something new that is not counted. */
  hasNews?: boolean;
}

function placesOf(snapshot: Snapshot): Place[] {
  const { activity, conversations } = snapshot;
  const people: Place = { kind: "people", icon: "people", label: t("shell-people"), unread: 0 };
  if (!activity) return [people];
  return [
    {
      kind: "unread",
      icon: "inbox",
      label: t("unread-title"),
      unread: waitingCount(snapshot),
      hasNews: conversations.some(isUnread),
    },
    { kind: "activity", icon: "bell", label: t("shell-activity"), unread: activity.unread },
    { kind: "saved", icon: "bookmark", label: t("shell-saved"), unread: 0 },
    people,
  ];
}

function Label({ place: { icon, label, unread } }: { place: Place }) {
  return (
    <>
      <Icon name={icon} />
      <span class="label">{label}</span>
      {unread > 0 && <Count count={unread} of="unread" kind="mention-count" />}
    </>
  );
}

export function Places({ snapshot, shown }: Props) {
  const { openPanel } = useNavigation();
  return (
    <ul class="places">
      {placesOf(snapshot).map((place) => (
        <li key={place.kind}>
          <button
            class={place.unread > 0 || place.hasNews ? "unread" : undefined}
            aria-expanded={place.kind === shown}
            onClick={() => openPanel(place)}
          >
            <Label place={place} />
          </button>
        </li>
      ))}
    </ul>
  );
}

/** Shown only below the pages that it leads to, so that a conversation has the whole screen. */
export function Tabs({ snapshot, shown, isHome }: Props & { isHome: boolean }) {
  const { openHome, openPanel } = useNavigation();
  const places = placesOf(snapshot);
  if (!isHome && !places.some(({ kind }) => kind === shown)) return null;
  return (
    <nav class="tabs" aria-label={t("shell-tabs")}>
      <button aria-current={isHome ? "page" : undefined} onClick={() => isHome || openHome()}>
        <Icon name="home" />
        <span class="label">{t("shell-home")}</span>
      </button>
      {places.map((place) => (
        <button
          key={place.kind}
          aria-current={place.kind === shown ? "page" : undefined}
          onClick={() => openPanel(place)}
        >
          <Label place={place} />
        </button>
      ))}
    </nav>
  );
}
