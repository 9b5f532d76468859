// Chooses one or several people from everyone in the chat. The focus stays in the search field.

import type { JSX } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Author, Profile } from "../../types";
import { AuthorName } from "../components/author-name";
import { Avatar } from "../components/avatar";
import { Icon } from "../components/icon";
import { PersonRow, searchNote } from "./person-row";
import { usePeople, usePeopleSearch } from "./use-people";

interface Props<Chosen> {
  label: string;
  chosen: (Chosen | Profile)[];
  onChange: (chosen: (Chosen | Profile)[]) => void;
  /** The accounts that aren't offered, besides the user's own. */
  exclude?: string[];
  /** Whether the user can choose themselves. */
  offersMe?: boolean;
  max?: number;
}

export function PeoplePicker<Chosen extends Author | Profile>({
  label,
  chosen,
  onChange,
  exclude = [],
  offersMe = false,
  max = Infinity,
}: Props<Chosen>): JSX.Element {
  const id = useId();
  const people = usePeople();
  const field = useRef<HTMLInputElement>(null);
  const list = useRef<HTMLUListElement>(null);
  const [typed, setTyped] = useState("");
  /** The account that the arrow keys have selected. */
  const [selected, setSelected] = useState<string | undefined>(undefined);
  const search = usePeopleSearch(typed);
  const isFull = chosen.length >= max;
  const hidden = new Set([
    !offersMe && people.me()?.account,
    ...exclude,
    ...chosen.map(({ account }) => account),
  ]);
  const offered = isFull ? [] : search.people.filter(({ account }) => !hidden.has(account));
  // With nothing typed or selected, Enter submits the form.
  const at = Math.max(
    typed ? 0 : -1,
    offered.findIndex(({ account }) => account === selected),
  );
  useLayoutEffect(() => {
    list.current?.children[at]?.scrollIntoView({ block: "nearest" });
  }, [at]);
  const loadMoreAtEnd = (): void => {
    const { scrollTop = 0, clientHeight = 0, scrollHeight = 0 } = list.current ?? {};
    const canLoad = search.has_more && search.status === "done" && !isFull;
    if (canLoad && scrollTop + 2 * clientHeight >= scrollHeight) search.loadMore();
  };
  useLayoutEffect(loadMoreAtEnd, [search.people.length, search.status]);

  const change = (to: typeof chosen): void => {
    onChange(to);
    setTyped("");
    setSelected(undefined);
    field.current?.focus();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const person = offered[at];
    if (event.key === "ArrowDown") setSelected((offered[at + 1] ?? person)?.account);
    else if (event.key === "ArrowUp") setSelected(offered[at - 1]?.account);
    else if (event.key === "Backspace" && !typed && !event.repeat) change(chosen.slice(0, -1));
    else if (event.key !== "Enter" || at < 0) return;
    else if (person) change([...chosen, person]);
    event.preventDefault();
  };
  return (
    <div class="people-picker">
      <label>
        <small>{label}</small>
        <input
          ref={field}
          type="text"
          role="combobox"
          aria-expanded={offered.length > 0}
          aria-controls={id}
          aria-autocomplete="list"
          aria-activedescendant={offered[at] && `${id}-${String(at)}`}
          placeholder={t("people-search-placeholder")}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          value={typed}
          onKeyDown={onKeyDown}
          onInput={(event) => {
            setTyped(event.currentTarget.value);
            setSelected(undefined);
          }}
        />
      </label>
      <div class="chips">
        {chosen.map((person) => (
          <button
            key={person.account}
            type="button"
            aria-label={t("people-picker-remove", { name: people.name(person) })}
            onClick={() => change(chosen.filter((other) => other !== person))}
          >
            <Avatar {...person} size="small" />
            <span class="person-line">
              <AuthorName author={person} />
            </span>
            <Icon name="close" />
          </button>
        ))}
      </div>
      <ul
        id={id}
        ref={list}
        role="listbox"
        aria-label={t("people-title")}
        hidden={offered.length === 0}
        onScroll={loadMoreAtEnd}
      >
        {offered.map((person, nth) => (
          <li
            key={person.account}
            id={`${id}-${String(nth)}`}
            class="person-row"
            role="option"
            aria-selected={nth === at}
            onClick={() => change([...chosen, person])}
          >
            <PersonRow person={person} />
          </li>
        ))}
      </ul>
      <p role="status">
        {isFull
          ? t("people-picker-full", { max })
          : searchNote(search, offered.length + (typed ? 0 : chosen.length))}
      </p>
    </div>
  );
}
