// Message search: the query, controls that write its filters, and the hits. Each hit is a link to its message.

import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Action, SearchMatch, SearchState, Snapshot } from "../../types";
import { AuthorName } from "../components/author-name";
import { SidePanel } from "../components/side-panel";
import { MessageText } from "../timeline/message-text";
import { nickColorClass } from "../util/nick-color";
import { formatDateTime, formatIso, formatShortDay } from "../util/time-format";
import { type Filter, filterOf, searchActions, withFilter } from "./search-query";

interface Props {
  field: RefObject<HTMLInputElement | null>;
  snapshot: Snapshot;
  act: (action: Action) => void;
  isCovering: boolean;
  onClose: () => void;
}

export function SearchPanel({ field, snapshot, act, isCovering, onClose }: Props) {
  const { search } = snapshot;
  const [query, setQuery] = useState(search?.query ?? "");
  // A slash command can start a search, too.
  useLayoutEffect(() => {
    if (search) setQuery(search.query);
  }, [search?.query]);
  const run = (query: string) => searchActions(query).forEach(act);
  const title = search ? (
    <>
      Results for “<bdi>{search.query}</bdi>”
    </>
  ) : (
    "Search"
  );
  return (
    <SidePanel name="Search" title={title} isCovering={isCovering} onClose={onClose}>
      <div class="panel-body">
        <form
          class="search-form"
          role="search"
          onSubmit={(event) => {
            event.preventDefault();
            run(query);
            // An on-screen keyboard would cover the results.
            if (!matchMedia("(hover: hover)").matches) field.current?.blur();
          }}
        >
          <div class="search-field">
            <input
              ref={field}
              aria-label="Search messages"
              placeholder="Search messages"
              enterkeyhint="search"
              autocomplete="off"
              autocapitalize="none"
              value={query}
              onInput={(event) => setQuery(event.currentTarget.value)}
            />
            <button class="primary">Search</button>
          </div>
          <Filters {...{ snapshot, query, setQuery, run }} />
        </form>
        <div role="status">
          <Summary search={search} />
        </div>
        {search && <Hits search={search} now={snapshot.clock_ms} more={() => act("search_more")} />}
      </div>
    </SidePanel>
  );
}

interface FiltersProps {
  snapshot: Snapshot;
  query: string;
  setQuery: (query: string) => void;
  run: (query: string) => void;
}

function Filters({ snapshot, query, setQuery, run }: FiltersProps) {
  type Change = Event & { currentTarget: { value: string } };
  const control = (filter: Filter) => ({
    value: filterOf(query, filter),
    onInput: ({ currentTarget }: Change) => setQuery(withFilter(query, filter, currentTarget.value)),
    onChange: ({ currentTarget }: Change) => run(withFilter(query, filter, currentTarget.value)),
  });
  const listed = snapshot.conversations.map(({ id, name }) => ("room" in id ? name : `@${name}`));
  const scopes = new Set([...listed, filterOf(query, "in")].filter(Boolean));
  const people = new Set([
    snapshot.me,
    ...(snapshot.active?.members.people.map(({ nick }) => nick) ?? []),
    ...snapshot.conversations.filter(({ id }) => "person" in id).map(({ name }) => name),
  ]);
  return (
    <details>
      <summary>Filters</summary>
      <div class="search-filters">
        <label>
          <small>In</small>
          <select aria-label="In" {...control("in")}>
            <option value="">Everywhere</option>
            {[...scopes].map((scope) => (
              <option key={scope}>{scope}</option>
            ))}
          </select>
        </label>
        <label>
          <small>From</small>
          <input
            list="search-people"
            placeholder="Anyone"
            autocomplete="off"
            autocapitalize="none"
            {...control("from")}
          />
        </label>
        <label>
          <small>On or after</small>
          <input type="date" max="9999-12-31" {...control("after")} />
        </label>
        <label>
          <small>Before</small>
          <input type="date" max="9999-12-31" {...control("before")} />
        </label>
      </div>
      <datalist id="search-people">
        {[...people].map((nick) => (
          <option key={nick} value={nick} />
        ))}
      </datalist>
    </details>
  );
}

function Summary({ search }: { search: SearchState | null }) {
  if (!search)
    return (
      <p class="panel-note">
        Search all rooms and direct messages that you can read. Put a phrase in "quotes".
      </p>
    );
  const { status, hits } = search;
  if (typeof status === "object")
    return (
      <p class="panel-note warning">
        <bdi>{status.failed}</bdi>
      </p>
    );
  if (status === "pending") return hits.length > 0 ? null : <p class="panel-note">Searching…</p>;
  return (
    <>
      {hits.length > 0 ? (
        <p class="visually-hidden">Results shown: {hits.length}</p>
      ) : (
        <p class="panel-note">
          {search.has_more
            ? "No recent messages match."
            : "No messages found. Try other words or fewer filters."}
        </p>
      )}
      {search.is_incomplete && (
        <p class="panel-note warning">
          Some messages may be missing, because the server is still indexing or catching up. Try again later.
        </p>
      )}
    </>
  );
}

function Hits({ search, now, more }: { search: SearchState; now: number; more: () => void }) {
  const [opened, setOpened] = useState("");
  const isPending = search.status === "pending";
  return (
    <>
      <ol>
        {search.hits.map((hit) => (
          <li key={hit.link}>
            <a
              class="hit"
              href={`#${hit.link}`}
              aria-current={hit.link === opened}
              onClick={() => setOpened(hit.link)}
            >
              <Hit hit={hit} now={now} />
            </a>
          </li>
        ))}
      </ol>
      {(search.has_more || (isPending && search.hits.length > 0)) && (
        <button class="secondary" aria-disabled={isPending} onClick={() => isPending || more()}>
          {isPending ? "Searching…" : "More results"}
        </button>
      )}
    </>
  );
}

function Hit({
  hit: { author, conversation, name, time_ms: time, excerpt },
  now,
}: {
  hit: SearchMatch;
  now: number;
}) {
  return (
    <div>
      <span class={`nickname ${nickColorClass(author.nick)}`}>
        <AuthorName author={author} />
      </span>{" "}
      <small>
        {"room" in conversation ? "in " : "in your messages with "}
        <bdi>{name}</bdi> ·{" "}
        <time dateTime={formatIso(time)} title={formatDateTime(time)}>
          {formatShortDay(time, now)}
        </time>
      </small>
      <div class="text">
        <MessageText text={excerpt} />
      </div>
    </div>
  );
}
