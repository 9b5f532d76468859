// The quick switcher (Ctrl-K): finds any conversation or listed room by part of its name. It never creates a room
// itself.

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Action, ConversationSummary } from "../../types";
import { type SearchResult, search } from "./quick-switcher-search";
import { formatCount } from "../util/unread-counts";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";

interface Props {
  session: ChatSession;
  list: ConversationSummary[];
  act: (act: Action) => void;
  /** Opens the form for a new room of that name. */
  create: (name: string) => void;
  onClose: () => void;
}

const idOf = (nth: number) => `found-${String(nth)}`;

export function QuickSwitcher({ session, list, act, create, onClose }: Props) {
  const [typed, setTyped] = useState("");
  const [at, setAt] = useState(0);
  const rows = useRef<HTMLUListElement>(null);
  useEffect(() => session.act({ account: "load_directory" }), [session]);
  const found = search(typed, list, session.accountState().directory.rooms);
  useLayoutEffect(() => rows.current?.children[at]?.scrollIntoView({ block: "nearest" }), [at]);

  const take = (found: SearchResult | undefined) => {
    if (!found) onClose();
    else if ("entry" in found) act({ open: found.entry.id });
    else if ("create" in found) create(found.create);
    else act({ open_by_name: "join" in found ? found.join.name : `@${found.person}` });
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const isControl = event.ctrlKey || event.metaKey;
    const steps: Record<string, number> = { ArrowDown: 1, ArrowUp: -1, Tab: event.shiftKey ? -1 : 1 };
    const by = steps[event.key];
    if (by !== undefined) setAt(Math.max(0, Math.min(found.length - 1, at + by)));
    else if (event.key === "Enter") take(found[at]);
    else if (event.key === "k" && isControl) onClose();
    else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <Dialog name="Jump to a conversation" variant="switcher" onClose={onClose}>
      <input
        type="text"
        role="combobox"
        aria-label="Room or person"
        aria-expanded="true"
        aria-controls="found"
        aria-activedescendant={found.length ? idOf(at) : undefined}
        placeholder="Find a room or person"
        autocomplete="off"
        spellcheck={false}
        enterkeyhint="go"
        value={typed}
        onKeyDown={onKeyDown}
        onInput={(event) => {
          setTyped(event.currentTarget.value);
          setAt(0);
        }}
      />
      <ul id="found" role="listbox" aria-label="Conversations" ref={rows}>
        {found.map((one, nth) => (
          <li key={nth} id={idOf(nth)} role="option" aria-selected={nth === at} onClick={() => take(one)}>
            <Row found={one} />
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

function Row({ found }: { found: SearchResult }) {
  if ("join" in found)
    return (
      <>
        <span class="prefix" aria-hidden="true">
          #
        </span>
        <bdi>{found.join.name}</bdi>
        <small>Join</small>
      </>
    );
  if ("create" in found)
    return (
      <span>
        Create a room named <bdi>{found.create}</bdi>…
      </span>
    );
  if ("person" in found)
    return (
      <span>
        Message <bdi>{found.person}</bdi>
      </span>
    );
  const { entry } = found;
  const { mentions, unread } = entry;
  return (
    <>
      <span class="prefix" aria-hidden="true">
        {"room" in entry.id ? "#" : "@"}
      </span>
      <bdi>{entry.name}</bdi>
      {mentions > 0 ? (
        <b class="mention-count">{formatCount(mentions)}</b>
      ) : (
        unread > 0 && <b class="subtle">{formatCount(unread)}</b>
      )}
    </>
  );
}
