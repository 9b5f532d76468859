// What the first screen's HTML carries besides its elements.

import type { ConversationId } from "../../types";
import { HAS_SIDEBAR, IS_WIDE } from "../routing/widths";

export const TEMPLATE_ID = "first-screen";

/** The template's `data-details`, as JSON. */
export interface Details {
  /** See `conditions`. */
  conditions: string;
  /** Whose it is. See `account_of`. */
  account: string;
  conversation: ConversationId;
  /** The conversation's route. */
  address: string;
  draft: string;
  language: string;
  title: string;
  /** What the timeline of another conversation says. */
  loading: string;
}

const SETTINGS = ["name", "language", "members"];

/** What a screen depends on in this browser. It is shown only if this is the same, which a logout changes at once. */
export function conditions(): string {
  const widths = [HAS_SIDEBAR, IS_WIDE].map((query) => matchMedia(query).matches);
  const settings = SETTINGS.map((name) => localStorage.getItem(`chatty.${name}`));
  return JSON.stringify([widths, settings, navigator.languages, new Date(0).getTimezoneOffset()]);
}
