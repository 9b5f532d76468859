// Activity, Saved and People: a list in the sidebar, and tabs on a phone.

import { t } from "../../i18n";
import type { ActivityState } from "../../types";
import { Icon, type IconName } from "../components/icon";
import { useNavigation } from "../navigation";
import type { PanelName } from "../routing/route";
import { Count } from "./conversation-row";

interface Props {
  activity: ActivityState | null;
  /** The panel on screen. */
  shown: PanelName | undefined;
}

interface Place {
  kind: "activity" | "saved" | "people";
  icon: IconName;
  label: string;
  unread: number;
}

function placesOf(activity: ActivityState | null): Place[] {
  const people: Place = { kind: "people", icon: "people", label: t("shell-people"), unread: 0 };
  if (!activity) return [people];
  return [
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

export function Places({ activity, shown }: Props) {
  const { openPanel } = useNavigation();
  return (
    <ul class="places">
      {placesOf(activity).map((place) => (
        <li key={place.kind}>
          <button
            class={place.unread > 0 ? "unread" : undefined}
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
export function Tabs({ activity, shown, isHome }: Props & { isHome: boolean }) {
  const { openHome, openPanel } = useNavigation();
  const places = placesOf(activity);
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
