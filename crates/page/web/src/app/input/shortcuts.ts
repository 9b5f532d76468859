// Global keyboard shortcuts. The composer handles its own editing keys.

export const isMac = () => /Mac|iPhone|iPad/.test(navigator.userAgent);

/** The modifier of the shortcuts with a letter or digit. On a Mac, Option types characters such as `@` and `ą`. */
export const shortcutKey = () => (isMac() ? "Control" : "Alt");

/** Formats a shortcut from `SHORTCUTS` for this platform. */
export const labelOf = (keys: string) =>
  isMac() ? keys.replace("Ctrl", "⌘").replace("Alt ↑", "⌥ ↑").replace("Alt", "⌃") : keys;

export type ScrollStep = "page_up" | "page_down" | "row_up" | "row_down" | "oldest";

export type Shortcut =
  | "jump"
  | "next_unread"
  | "first_unread"
  | "newest"
  | "search"
  | "activity"
  | "select_message"
  /** Cancels an edit or a reply, closes the side panel, or jumps to the newest message. */
  | "escape"
  | { nth: number }
  | { by: -1 | 1 }
  | { scroll: ScrollStep }
  /** A printable key, which should move the focus to the composer. */
  | "write";

/** Where a key was pressed. */
export interface KeyContext {
  /** Whether the focus is in a composer or another field. */
  isText: boolean;
  /** Whether it is an empty composer. */
  isEmpty: boolean;
}

/** All shortcuts and their descriptions, for the help dialog. */
export const SHORTCUTS: [string, string][] = [
  ["Ctrl K", "Jump to a conversation, or join a room"],
  ["Ctrl F", "Search messages"],
  ["Alt I", "Activity"],
  ["Alt A", "Next unread conversation"],
  ["Alt U", "First unread message"],
  ["Alt 1…9", "Conversation 1 to 9 in the sidebar"],
  ["Alt ↑ ↓", "Previous or next conversation"],
  ["Page ↑ ↓", "Scroll up or down one page"],
  ["Home, End", "Oldest or newest message, if the message field is empty"],
  ["Alt S", "Select a message. ↑ ↓ select another, Enter opens its menu, and Tab reaches its buttons"],
  ["Esc", "Cancel an edit or reply, close a dialog or panel, or jump to the newest message"],
  ["Enter", "Send the message"],
  ["Shift Enter", "Start a new line"],
  ["↑", "Edit your last message, if the message field is empty"],
  ["Ctrl ↑ ↓", "Recall messages and commands that you sent"],
  ["Tab", "Complete a name, a command or an :emoji:"],
];

/** The slash commands that open that dialog. */
export const SHORTCUTS_COMMANDS = ["/help keys", "/keys"];

/** A key's letter or digit. Falls back to the physical key on non-Latin layouts and where Alt types a symbol. */
function letterOf({ key, code }: KeyboardEvent): string {
  return /^[a-z0-9]$/i.test(key) ? key.toLowerCase() : code.replace(/^(Key|Digit)/, "").toLowerCase();
}

function shortcutOf(event: KeyboardEvent): Shortcut | null {
  const letter = letterOf(event);
  if (letter === "a") return "next_unread";
  if (letter === "i") return "activity";
  if (letter === "u") return "first_unread";
  if (letter === "s") return "select_message";
  return /^[1-9]$/.test(letter) ? { nth: Number(letter) } : null;
}

export function shortcutFor(event: KeyboardEvent, { isText, isEmpty }: KeyContext): Shortcut | null {
  const { key, altKey, shiftKey } = event;
  if (event.ctrlKey || event.metaKey) {
    if (altKey || shiftKey) return null;
    if (letterOf(event) === "k") return "jump";
    // On a Mac, Control-F moves the cursor.
    if (letterOf(event) === "f" && event.metaKey === isMac()) return "search";
    if (!isMac() || event.metaKey) return null;
    const shortcut = shortcutOf(event);
    // In a draft, Control with a letter is an editing key.
    return isText && !isEmpty && typeof shortcut === "string" ? null : shortcut;
  }
  if (event.getModifierState("AltGraph")) return null;
  if (altKey) {
    if (key === "ArrowUp" || key === "ArrowDown") return { by: key === "ArrowUp" ? -1 : 1 };
    // Some browsers hide that they run on a Mac.
    const isTyping = isMac() || key === "@" || key === "#";
    if (!isTyping) return shortcutOf(event);
  }
  if (key === "Escape") return "escape";
  if (key === "PageUp" || key === "PageDown") return { scroll: key === "PageUp" ? "page_up" : "page_down" };
  if (isEmpty || !isText) {
    if (shiftKey && (key === "ArrowUp" || key === "ArrowDown"))
      return { scroll: key === "ArrowUp" ? "row_up" : "row_down" };
    if (key === "Home") return { scroll: "oldest" };
    if (key === "End") return "newest";
  }
  return !isText && key.length === 1 && key !== " " ? "write" : null;
}
