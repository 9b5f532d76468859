// The emoji picker. The focus stays in its search field while the arrow keys move through the grid.

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";
import { localSettings } from "../local-settings";
import {
  type Emoji,
  type EmojiGroup,
  type EmojiList,
  loadEmoji,
  loadedEmoji,
  rememberEmoji,
  withSkinTone,
} from "./emoji";

/** The width of the grid. `emoji-picker.css` has the same number. */
const COLUMNS = 8;
const SKIN_TONES = ["✋ Default", "✋🏻 Light", "✋🏼 Medium-light", "✋🏽 Medium", "✋🏾 Medium-dark", "✋🏿 Dark"];

interface Props {
  session: ChatSession;
  beside: DOMRect;
  onPick: (emoji: string) => void;
  onClose: () => void;
}

/** A cell of the grid. */
interface Cursor {
  group: number;
  index: number;
}

const START: Cursor = { group: 0, index: 0 };
const cellId = ({ group, index }: Cursor) => `emoji-${String(group)}-${String(index)}`;

export function EmojiPicker({ session, beside, onPick, onClose }: Props) {
  const [list, setList] = useState<EmojiList | "failed" | undefined>(loadedEmoji);
  const [query, setQuery] = useState("");
  const [cursor, setCursor] = useState(START);
  const [skinTone, setSkinTone] = useState(localSettings.skinTone);
  const field = useRef<HTMLInputElement>(null);
  const groups = useMemo(() => (typeof list === "object" ? groupsOf(list, query) : []), [list, query]);
  const selected = groups[cursor.group]?.emoji[cursor.index];

  useEffect(() => {
    if (list === undefined) loadEmoji(session).then(setList, () => setList("failed"));
  }, [list]);
  useLayoutEffect(() => {
    // An on-screen keyboard would cover the emoji.
    if (!matchMedia("(hover: hover)").matches) field.current?.closest("dialog")?.focus();
  }, []);

  const pick = (emoji: Emoji) => {
    const text = withSkinTone(emoji);
    rememberEmoji(text);
    onClose();
    onPick(text);
  };
  const show = (to: Cursor, block: ScrollLogicalPosition) => {
    setCursor(to);
    document.getElementById(cellId(to))?.scrollIntoView({ block });
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.shiftKey || event.ctrlKey || event.altKey || event.metaKey) return;
    const isInText = cursor.index === 0 && cursor.group === 0 && query !== "";
    const isCaretKey =
      event.key === "ArrowLeft" ||
      (event.key === "ArrowRight" && field.current?.selectionStart !== query.length);
    if (isInText && isCaretKey) return;
    const to = moved(groups, cursor, event.key);
    if (to) show(to, "nearest");
    else if (event.key === "Enter" && selected) pick(selected);
    else return;
    event.preventDefault();
  };

  return (
    <Dialog name="Choose an emoji" variant="card emoji-picker" beside={beside} onClose={onClose}>
      <div>
        <input
          ref={field}
          role="combobox"
          aria-label="Search emoji"
          aria-expanded={groups.length > 0}
          aria-controls={groups.length > 0 ? "emoji-grid" : undefined}
          aria-activedescendant={selected && cellId(cursor)}
          placeholder="Search emoji"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={query}
          onInput={(event) => {
            setQuery(event.currentTarget.value);
            setCursor(START);
          }}
          onKeyDown={onKeyDown}
        />
      </div>
      {groups.length > 1 && (
        <div class="emoji-categories">
          {groups.map(({ name, emoji }, group) => (
            <button
              key={name}
              tabIndex={-1}
              aria-label={name}
              title={name}
              onClick={() => show({ group, index: 0 }, "start")}
            >
              {name === RECENT ? "🕘" : emoji[0]?.text}
            </button>
          ))}
        </div>
      )}
      {groups.length > 0 ? (
        <div
          key={query}
          id="emoji-grid"
          class="emoji-grid"
          role="listbox"
          aria-label="Emoji"
          tabIndex={-1}
          // The focus stays in the search field.
          onMouseDown={(event) => event.preventDefault()}
        >
          {groups.map((group, at) => (
            <Group
              key={group.name}
              {...{ group, at, skinTone, pick, setCursor }}
              selected={at === cursor.group ? cursor.index : -1}
            />
          ))}
        </div>
      ) : (
        <p class="emoji-grid" role="status">
          {list === undefined && "Loading emoji…"}
          {typeof list === "object" && "No emoji found."}
          {list === "failed" && (
            <>
              The emoji couldn't be loaded.{" "}
              <button class="link" onClick={() => setList(undefined)}>
                Try again
              </button>
            </>
          )}
        </p>
      )}
      <footer>
        <small>{selected && (selected.shortcodes[0] ? `:${selected.shortcodes[0]}:` : selected.label)}</small>
        <select
          aria-label="Skin tone"
          value={skinTone}
          onChange={({ currentTarget: { selectedIndex } }) =>
            setSkinTone((localSettings.skinTone = selectedIndex))
          }
        >
          {SKIN_TONES.map((name, tone) => (
            <option key={name} value={tone}>
              {name}
            </option>
          ))}
        </select>
      </footer>
    </Dialog>
  );
}

interface GroupProps {
  group: EmojiGroup;
  at: number;
  /** The index of the selected emoji, or -1. */
  selected: number;
  skinTone: number;
  pick: (emoji: Emoji) => void;
  setCursor: (cursor: Cursor) => void;
}

/** One category. There are almost 2,000 emoji, so it only renders again when it has changed. */
function Group({ group, at, selected, skinTone, pick, setCursor }: GroupProps) {
  const latestPick = useRef(pick);
  latestPick.current = pick;
  return useMemo(
    () => (
      <div role="group" aria-label={group.name}>
        <small aria-hidden="true">{group.name}</small>
        {group.emoji.map((emoji, index) => (
          <span
            key={emoji.text}
            id={cellId({ group: at, index })}
            role="option"
            aria-label={emoji.label}
            aria-selected={index === selected}
            onClick={() => latestPick.current(emoji)}
            onMouseMove={index === selected ? undefined : () => setCursor({ group: at, index })}
          >
            {emoji.tones[skinTone - 1] ?? emoji.text}
          </span>
        ))}
      </div>
    ),
    [group, at, selected, skinTone],
  );
}

const RECENT = "Recently used";

/** The groups to show. None is empty. */
function groupsOf(list: EmojiList, query: string): EmojiGroup[] {
  const recent = new Set(localSettings.recentEmoji.flatMap((text) => list.find(text) ?? []));
  const groups = query.trim()
    ? [{ name: "Results", emoji: list.search(query) }]
    : [{ name: RECENT, emoji: [...recent] }, ...list.groups];
  return groups.filter((group) => group.emoji.length > 0);
}

/** Where an arrow key leads, or null for other keys. Each group starts on a new row. */
function moved(groups: EmojiGroup[], from: Cursor, key: string): Cursor | null {
  const steps: Record<string, number> = {
    ArrowLeft: -1,
    ArrowRight: 1,
    ArrowUp: -COLUMNS,
    ArrowDown: COLUMNS,
  };
  const step = steps[key];
  if (step === undefined) return null;
  const last = (group: number) => (groups[group]?.emoji.length ?? 0) - 1;
  const rowStart = (index: number) => index - (index % COLUMNS);
  const index = from.index + step;
  const isVertical = Math.abs(step) === COLUMNS;
  const column = from.index % COLUMNS;
  let to = { group: from.group, index };
  if (index < 0) {
    const end = last(from.group - 1);
    to = { group: from.group - 1, index: isVertical ? rowStart(end) + column : end };
  } else if ((isVertical ? rowStart(index) : index) > last(from.group)) {
    to = { group: from.group + 1, index: isVertical ? column : 0 };
  }
  return groups[to.group] ? { ...to, index: Math.min(to.index, last(to.group)) } : from;
}
