// What the composer suggests for `@name`, `#room` and `:emoji:`, besides the names that the session completes.

import type { JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { ChatSession } from "../chat-session";
import { Avatar } from "../components/avatar";
import { loadedEmoji, searchCustom, withSkinTone } from "../emoji/emoji";
import { EmojiGlyph } from "../emoji/emoji-glyph";
import { store } from "../people/store";
import { ExternalTag } from "../external/external-tag";
import { usePeople, usePeopleSearch } from "../people/use-people";
import { useKnownRooms } from "../timeline/known-rooms";

export interface Suggestion {
  /** What replaces the word. */
  text: string;
  /** The emoji's name, if it is one. */
  name?: string;
}

/** The emoji that a word such as `:ta` may stand for. Each is listed under a name that contains the word. */
export function emojiFor(word: string): Suggestion[] {
  const typed = word.slice(1);
  return [...searchCustom(store.state?.emoji ?? [], typed), ...(loadedEmoji()?.search(typed) ?? [])].flatMap(
    (emoji) => {
      const name = emoji.shortcodes.find((name) => name.includes(typed));
      return name === undefined ? [] : { text: withSkinTone(emoji), name: `:${name}:` };
    },
  );
}

interface SearchProps {
  session: ChatSession;
  /** It starts with `@` or `#`. */
  word: string;
  onFound: (word: string, names: string[]) => void;
}

/** A whole name needs no suggestion, because it becomes a mention when the message is sent. */
const isStartOf = (typed: string, name: string): boolean =>
  typed.length < name.length &&
  typed.localeCompare(name.slice(0, typed.length), "en", { sensitivity: "base" }) === 0;

/** Searches the whole chat for people or rooms while it is mounted. */
export function NameSearch({ session, word, onFound }: SearchProps): null {
  const isRoom = word.startsWith("#");
  const { people } = usePeopleSearch(isRoom || word === "@" ? null : word);
  const rooms = useKnownRooms(session);
  const names = isRoom
    ? [...rooms.names].flatMap(([key, name]) => (key.includes(word.slice(1).toLowerCase()) ? name : []))
    : people.flatMap(({ nick, name }) =>
        !word.includes(" ") || isStartOf(word.slice(1), name) ? `@${nick}` : [],
      );
  useLayoutEffect(() => {
    if (isRoom) rooms.loadDirectory();
  }, [isRoom]);
  useLayoutEffect(() => onFound(word, names), [word, names.join(" ")]);
  return null;
}

export function SuggestionLabel({ text, name }: Suggestion): JSX.Element {
  const people = usePeople();
  const profile = text.startsWith("@") ? people.profile({ nick: text.slice(1) }) : null;
  if (name !== undefined)
    return (
      <>
        <span aria-hidden={text === name}>
          <EmojiGlyph emoji={text} />
        </span>{" "}
        {name}
      </>
    );
  return (
    <>
      {profile && <Avatar {...profile} size="small" />}
      {profile?.name && (
        <>
          <bdi>{profile.name}</bdi>{" "}
        </>
      )}
      <bdi class={profile?.name ? "subtle" : undefined}>{text}</bdi>
      <ExternalTag profile={profile} />
    </>
  );
}
