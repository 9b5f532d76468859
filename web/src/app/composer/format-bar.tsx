// The formatting buttons and their keyboard shortcuts.

import type { JSX } from "preact";
import { t } from "../../i18n";
import { Icon } from "../components/icon";
import { isMac, labelOf, letterOf } from "../input/shortcuts";
import { moveButtonFocus } from "../messages/message-focus";
import type { Format } from "./formatting";

/** The key is pressed with Ctrl, or with ⌘ on a Mac. */
const BUTTONS: { format: Format; label: string; key?: string; hasShift?: boolean }[] = [
  { format: "bold", label: "format-bold", key: "B" },
  { format: "italic", label: "format-italic", key: "I" },
  { format: "strikethrough", label: "format-strikethrough", key: "X", hasShift: true },
  { format: "link", label: "format-link" },
  { format: "list", label: "format-list", key: "8", hasShift: true },
  { format: "numbered_list", label: "format-numbered-list", key: "7", hasShift: true },
  { format: "quote", label: "format-quote", key: "9", hasShift: true },
  { format: "code", label: "format-code", key: "E" },
  { format: "code_block", label: "format-code-block" },
  { format: "table", label: "format-table" },
];

/** The format that a keystroke asks for. */
export function formatFor(event: KeyboardEvent): Format | undefined {
  if (event.altKey || !(isMac() ? event.metaKey : event.ctrlKey)) return undefined;
  const pressed = letterOf(event).toUpperCase();
  return BUTTONS.find(({ key, hasShift = false }) => key === pressed && hasShift === event.shiftKey)?.format;
}

function tooltipOf({ label, key, hasShift }: (typeof BUTTONS)[number]): string {
  return key ? `${t(label)} (${labelOf(hasShift ? `Ctrl Shift ${key}` : `Ctrl ${key}`)})` : t(label);
}

export function FormatBar({ apply }: { apply: (format: Format) => void }): JSX.Element {
  return (
    <div
      class="format-bar"
      role="toolbar"
      aria-label={t("format-title")}
      onKeyDown={moveButtonFocus}
      onMouseDown={(event) => event.preventDefault()}
    >
      {BUTTONS.map((button, n) => (
        <button
          key={button.format}
          type="button"
          class="icon-button"
          tabIndex={n === 0 ? 0 : -1}
          aria-label={t(button.label)}
          title={tooltipOf(button)}
          onClick={() => apply(button.format)}
        >
          <Icon name={button.format} />
        </button>
      ))}
    </div>
  );
}
