// The emoji picker. The focus stays in its search field while the arrow keys move through the grid.

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { CustomEmoji } from "../../types";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";
import { localSettings } from "../local-settings";
import { usePeople } from "../people/use-people";
import { CustomEmojiDialog } from "./custom-emoji-dialog";
import { EmojiGlyph } from "./emoji-glyph";
import {
  type Emoji,
  type EmojiGroup,
  type EmojiList,
  loadEmoji,
  loadedEmoji,
  rememberEmoji,
  searchCustom,
  withSkinTone,
} from "./emoji";

/** The width of the grid. `emoji-picker.css` has the same number. */
const COLUMNS = 8;
/** How many emoji the first paint has, which is more than are visible. */
const FIRST_EMOJI = 9 * COLUMNS;
const SKIN_TONES = [
  "emoji-tone-default",
  "emoji-tone-light",
  "emoji-tone-medium-light",
  "emoji-tone-medium",
  "emoji-tone-medium-dark",
  "emoji-tone-dark",
];
/** The names of Unicode's groups, in order. */
const GROUPS = [
  "emoji-group-smileys",
  "emoji-group-people",
  "emoji-group-animals",
  "emoji-group-food",
  "emoji-group-travel",
  "emoji-group-activities",
  "emoji-group-objects",
  "emoji-group-symbols",
  "emoji-group-flags",
];

interface Props {
  session: ChatSession;
  beside: DOMRect;
  /** Whether to leave out custom emoji. */
  isStandardOnly?: boolean;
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

export function EmojiPicker({ session, beside, isStandardOnly = false, onPick, onClose }: Props) {
  const people = usePeople();
  const hasCustom = !isStandardOnly && people.isSupported();
  const custom = hasCustom ? people.emoji() : [];
  const [isManaging, setManaging] = useState(false);
  const [list, setList] = useState<EmojiList | "failed" | undefined>(loadedEmoji);
  const [query, setQuery] = useState("");
  const [cursor, setCursor] = useState(START);
  const [skinTone, setSkinTone] = useState(localSettings.skinTone);
  const field = useRef<HTMLInputElement>(null);
  const groups = useMemo(
    () => (typeof list === "object" ? groupsOf(list, custom, query) : []),
    [list, query, custom.map(({ name }) => name).join()],
  );
  const selected = groups[cursor.group]?.emoji[cursor.index];
  const [isWhole, setWhole] = useState(false);

  useEffect(() => setWhole(typeof list === "object"), [list]);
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

  if (isManaging) return <CustomEmojiDialog session={session} onClose={() => setManaging(false)} />;
  return (
    <Dialog name={t("emoji-choose")} variant="card emoji-picker" beside={beside} onClose={onClose}>
      <div>
        <input
          ref={field}
          role="combobox"
          aria-label={t("emoji-search")}
          aria-expanded={groups.length > 0}
          aria-controls={groups.length > 0 ? "emoji-grid" : undefined}
          aria-activedescendant={selected && cellId(cursor)}
          placeholder={t("emoji-search")}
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
              aria-label={t(name)}
              title={t(name)}
              onClick={() => show({ group, index: 0 }, "start")}
            >
              {name === RECENT ? "🕘" : <EmojiGlyph emoji={emoji[0]?.text ?? ""} />}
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
          aria-label={t("emoji-list")}
          tabIndex={-1}
          // The focus stays in the search field.
          onMouseDown={(event) => event.preventDefault()}
        >
          {(isWhole ? groups : firstOf(groups)).map((group, at) => (
            <Group
              key={group.name}
              {...{ group, at, skinTone, pick, setCursor }}
              selected={at === cursor.group ? cursor.index : -1}
            />
          ))}
        </div>
      ) : (
        <p class="emoji-grid" role="status">
          {list === undefined && t("emoji-loading")}
          {typeof list === "object" && t("emoji-none")}
          {list === "failed" && (
            <>
              {t("emoji-failed")}{" "}
              <button class="link" onClick={() => setList(undefined)}>
                {t("emoji-retry")}
              </button>
            </>
          )}
        </p>
      )}
      <footer>
        <small>{selected && (selected.shortcodes[0] ? `:${selected.shortcodes[0]}:` : selected.label)}</small>
        {hasCustom && !people.me()?.is_external && (
          <button class="link" aria-haspopup="dialog" onClick={() => setManaging(true)}>
            {t("emoji-custom")}
          </button>
        )}
        <select
          aria-label={t("emoji-skin-tone")}
          value={skinTone}
          onChange={({ currentTarget: { selectedIndex } }) =>
            setSkinTone((localSettings.skinTone = selectedIndex))
          }
        >
          {SKIN_TONES.map((name, tone) => (
            <option key={name} value={tone}>
              {t(name)}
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
      <div role="group" aria-label={t(group.name)}>
        <small aria-hidden="true">{t(group.name)}</small>
        {group.emoji.map((emoji, index) => (
          <span
            key={emoji.text}
            id={cellId({ group: at, index })}
            role="option"
            lang="en"
            aria-label={emoji.label}
            aria-selected={index === selected}
            onClick={() => latestPick.current(emoji)}
            onMouseMove={index === selected ? undefined : () => setCursor({ group: at, index })}
          >
            <EmojiGlyph emoji={emoji.tones[skinTone - 1] ?? emoji.text} />
          </span>
        ))}
      </div>
    ),
    [group, at, selected, skinTone],
  );
}

/** The groups as far as the first paint shows them. */
function firstOf(groups: EmojiGroup[]): EmojiGroup[] {
  let rest = FIRST_EMOJI;
  return groups.flatMap((group) => {
    const emoji = group.emoji.slice(0, rest);
    rest -= emoji.length;
    return emoji.length > 0 ? { ...group, emoji } : [];
  });
}

const RECENT = "emoji-recent";

/** The groups to show, named by message IDs. None is empty. */
function groupsOf(list: EmojiList, allCustom: CustomEmoji[], query: string): EmojiGroup[] {
  const custom = searchCustom(allCustom, query);
  const recent = new Set(
    localSettings.recentEmoji.flatMap(
      (text) => list.find(text) ?? custom.filter((emoji) => emoji.text === text),
    ),
  );
  const groups = query.trim()
    ? [{ name: "emoji-results", emoji: [...custom, ...list.search(query)] }]
    : [
        { name: RECENT, emoji: [...recent] },
        { name: "emoji-group-custom", emoji: custom },
        ...GROUPS.map((name, at) => ({ name, emoji: list.groups[at]?.emoji ?? [] })),
      ];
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
