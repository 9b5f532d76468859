// The order of the sidebar: favourites, direct messages, the rooms without a section, and then each section.

import { t } from "../../i18n";
import type { ConversationSummary } from "../../types";
import { localSettings } from "../local-settings";
import { isDirect } from "../util/unread-counts";

export interface Section {
  /** Its name in lower case. */
  key: string;
  name: string;
  isCollapsed: boolean;
  rooms: ConversationSummary[];
  /** A collapsed section keeps the open room and those with mentions or unsent text. */
  shown: ConversationSummary[];
}

export interface Groups {
  favourites: ConversationSummary[];
  direct: ConversationSummary[];
  rooms: ConversationSummary[];
  sections: Section[];
}

const keyOf = (name: string): string => name.normalize().toLowerCase();

export function groupConversations(all: ConversationSummary[]): Groups {
  const groups: Groups = { favourites: [], direct: [], rooms: [], sections: [] };
  const collapsed = localSettings.collapsedSections;
  // A section with the name of a fixed heading would look like a second one.
  const headings = [t("shell-rooms"), t("shell-direct-messages"), t("shell-favourites")].map(keyOf);
  for (const entry of all) {
    const key = keyOf(entry.section);
    if (!entry.is_active && (entry.is_archived || entry.is_dormant)) continue;
    if (entry.is_favourite) groups.favourites.push(entry);
    else if (isDirect(entry)) groups.direct.push(entry);
    else if (!key || headings.includes(key)) groups.rooms.push(entry);
    else {
      let section = groups.sections.find((other) => other.key === key);
      if (!section) {
        section = { key, name: entry.section, isCollapsed: collapsed.includes(key), rooms: [], shown: [] };
        groups.sections.push(section);
      }
      // Of several spellings, the one with capitals is the most deliberate.
      if (section.name === key) section.name = entry.section;
      section.rooms.push(entry);
      if (!section.isCollapsed || entry.is_active || entry.is_new || entry.has_draft || entry.mentions > 0)
        section.shown.push(entry);
    }
  }
  groups.sections.sort((a, b) => a.key.localeCompare(b.key, undefined, { numeric: true }));
  return groups;
}

/** The rows from top to bottom, which is also the order of their keyboard shortcuts. */
export const rowsOf = ({ favourites, direct, rooms, sections }: Groups): ConversationSummary[] => [
  ...favourites,
  ...direct,
  ...rooms,
  ...sections.flatMap(({ shown }) => shown),
];

export function toggleSection({ key, isCollapsed }: Section): void {
  const others = localSettings.collapsedSections.filter((other) => other !== key);
  localSettings.collapsedSections = isCollapsed ? others : [...others, key];
}
