// The quick switcher (Ctrl-K): finds any conversation, listed room or person by part of their name. It never creates
// a room itself.

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Action, ConversationSummary } from "../../types";
import { type SearchResult, search } from "./quick-switcher-search";
import { t, tx } from "../../i18n";
import { Avatar } from "../components/avatar";
import { ExternalTag } from "../external/external-tag";
import { PrivateIcon } from "../layout/conversation-row";
import { ConversationAvatar, ConversationName } from "../people/conversation-name";
import { peopleIn } from "../people/names";
import { HandleAndTitle } from "../people/person-row";
import { usePeople, usePeopleSearch } from "../people/use-people";
import { formatCount } from "../util/unread-counts";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";

interface Props {
  session: ChatSession;
  list: ConversationSummary[];
  act: (act: Action) => void;
  /** Opens the form for a new room of that name. Absent for an external member, who only finds what is listed. */
  create: ((name: string) => void) | undefined;
  onClose: () => void;
}

const idOf = (nth: number) => `found-${String(nth)}`;

export function QuickSwitcher({ session, list, act, create, onClose }: Props) {
  const [typed, setTyped] = useState("");
  const [at, setAt] = useState(0);
  const rows = useRef<HTMLUListElement>(null);
  useEffect(() => session.act({ account: "load_directory" }), [session]);
  const people = usePeople();
  const directory = usePeopleSearch(/^[^#]/.test(typed.trim()) ? typed : null);
  const me = people.me()?.account;
  const others = directory.people.filter(({ account }) => account !== me);
  const found = search(typed, list, session.accountState().directory.rooms, others, (entry) =>
    people.conversationName(entry),
  ).filter((one) => create !== undefined || "entry" in one || "profile" in one);
  /** Whether Enter came before the directory's response, while nothing else matched. */
  const [isWaiting, setWaiting] = useState(false);
  const isUndecided =
    directory.status === "pending" && at === 0 && found.every((one) => "person" in one || "create" in one);
  useLayoutEffect(() => rows.current?.children[at]?.scrollIntoView({ block: "nearest" }), [at]);

  const take = (found: SearchResult | undefined) => {
    if (!found) onClose();
    else if ("entry" in found) act({ open: found.entry.id });
    else if ("profile" in found) act({ open: { person: found.profile.account } });
    else if ("create" in found) create?.(found.create);
    else act({ open_by_name: "join" in found ? found.join.name : `@${found.person}` });
  };
  useLayoutEffect(() => {
    if (isWaiting && !isUndecided) take(found[at]);
  }, [isWaiting, isUndecided]);
  const onKeyDown = (event: KeyboardEvent) => {
    const isControl = event.ctrlKey || event.metaKey;
    const steps: Record<string, number> = { ArrowDown: 1, ArrowUp: -1, Tab: event.shiftKey ? -1 : 1 };
    const by = steps[event.key];
    if (by !== undefined) setAt(Math.max(0, Math.min(found.length - 1, at + by)));
    else if (event.key === "Enter" && isUndecided && !typed.startsWith("@")) setWaiting(true);
    else if (event.key === "Enter") take(found[at]);
    else if (event.key === "k" && isControl) onClose();
    else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <Dialog name={t("people-switcher")} variant="switcher" onClose={onClose}>
      <input
        type="text"
        role="combobox"
        aria-label={t("people-switcher-field")}
        aria-expanded="true"
        aria-controls="found"
        aria-activedescendant={found.length ? idOf(at) : undefined}
        placeholder={t("people-switcher-placeholder")}
        autocomplete="off"
        spellcheck={false}
        enterkeyhint="go"
        value={typed}
        onKeyDown={onKeyDown}
        onInput={(event) => {
          setTyped(event.currentTarget.value);
          setAt(0);
          setWaiting(false);
        }}
      />
      <ul id="found" role="listbox" aria-label={t("people-switcher-results")} ref={rows}>
        {found.map((one, nth) => (
          <li key={nth} id={idOf(nth)} role="option" aria-selected={nth === at} onClick={() => take(one)}>
            <ResultRow found={one} />
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

export function ResultRow({ found }: { found: SearchResult }) {
  if ("join" in found)
    return (
      <>
        <span class="prefix" aria-hidden="true">
          #
        </span>
        <bdi>{found.join.name}</bdi>
        <small>{t("people-switcher-join")}</small>
      </>
    );
  if ("create" in found)
    return <span>{tx("people-switcher-create", { name: <bdi>{found.create}</bdi> })}</span>;
  if ("person" in found)
    return <span>{tx("people-switcher-message", { name: <bdi>{found.person}</bdi> })}</span>;
  if ("profile" in found)
    return (
      <>
        <Avatar {...found.profile} size="small" hasPresence />
        <span>
          <bdi>{found.profile.name || found.profile.nick}</bdi>
          <ExternalTag profile={found.profile} /> <HandleAndTitle {...found.profile} />
        </span>
      </>
    );
  const { entry } = found;
  const { mentions, unread } = entry;
  return (
    <>
      {peopleIn(entry).length > 0 ? (
        <ConversationAvatar conversation={entry} />
      ) : entry.is_private ? (
        <span class="prefix">
          <PrivateIcon />
        </span>
      ) : (
        <span class="prefix" aria-hidden="true">
          #
        </span>
      )}
      <span>
        <ConversationName conversation={entry} />
      </span>
      {mentions > 0 ? (
        <b class="mention-count">{formatCount(mentions)}</b>
      ) : (
        unread > 0 && <b class="subtle">{formatCount(unread)}</b>
      )}
    </>
  );
}
