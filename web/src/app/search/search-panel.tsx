// Message search: the query, controls that write its filters, and the hits. Each hit is a link to its message.

import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type { Action, SearchMatch, SearchState, Snapshot } from "../../types";
import { AuthorName } from "../components/author-name";
import { SidePanel } from "../components/side-panel";
import { usePeople } from "../people/use-people";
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
  const title = search
    ? tx("search-panel-results-for", { query: <bdi>{search.query}</bdi> })
    : t("search-panel-search");
  return (
    <SidePanel name={t("search-panel-search")} title={title} isCovering={isCovering} onClose={onClose}>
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
              aria-label={t("search-panel-search-messages")}
              placeholder={t("search-panel-search-messages")}
              enterkeyhint="search"
              autocomplete="off"
              autocapitalize="none"
              value={query}
              onInput={(event) => setQuery(event.currentTarget.value)}
            />
            <button class="primary">{t("search-panel-submit")}</button>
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
  const reader = usePeople();
  const scopes = new Map(
    snapshot.conversations.map((one) => [
      "room" in one.id ? one.name : `@${one.name}`,
      reader.conversationName(one),
    ]),
  );
  const typedScope = filterOf(query, "in");
  if (typedScope && !scopes.has(typedScope)) scopes.set(typedScope, typedScope);
  const people = new Set([
    snapshot.me,
    ...(snapshot.active?.members.people.map(({ nick }) => nick) ?? []),
    ...snapshot.conversations.filter(({ id }) => "person" in id).map(({ name }) => name),
  ]);
  return (
    <details>
      <summary>{t("search-panel-filters")}</summary>
      <div class="search-filters">
        <label>
          <small>{t("search-panel-in")}</small>
          <select aria-label={t("search-panel-in")} {...control("in")}>
            <option value="">{t("search-panel-everywhere")}</option>
            {[...scopes].map(([scope, label]) => (
              <option key={scope} value={scope}>
                {label}
              </option>
            ))}
          </select>
        </label>
        <label>
          <small>{t("search-panel-from")}</small>
          <input
            list="search-people"
            placeholder={t("search-panel-anyone")}
            autocomplete="off"
            autocapitalize="none"
            {...control("from")}
          />
        </label>
        <label>
          <small>{t("search-panel-on-or-after")}</small>
          <input type="date" max="9999-12-31" {...control("after")} />
        </label>
        <label>
          <small>{t("search-panel-before")}</small>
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
  if (!search) return <p class="panel-note">{t("search-panel-hint")}</p>;
  const { status, hits } = search;
  if (typeof status === "object")
    return (
      <p class="panel-note warning">
        <bdi>{status.failed}</bdi>
      </p>
    );
  if (status === "pending")
    return hits.length > 0 ? null : <p class="panel-note">{t("search-panel-searching")}</p>;
  return (
    <>
      {hits.length > 0 ? (
        <p class="visually-hidden">{t("search-panel-count", { count: hits.length })}</p>
      ) : (
        <p class="panel-note">
          {search.has_more ? t("search-panel-no-recent-messages-match") : t("search-panel-no-results")}
        </p>
      )}
      {search.is_incomplete && <p class="panel-note warning">{t("search-panel-incomplete")}</p>}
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
          {isPending ? t("search-panel-searching") : t("search-panel-more-results")}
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
  const people = usePeople();
  return (
    <div>
      <span class={`nickname ${nickColorClass(author.nick)}`}>
        <AuthorName author={author} />
      </span>{" "}
      <small>
        {tx("room" in conversation ? "search-panel-in-room" : "search-panel-in-direct", {
          name: <bdi>{people.conversationName({ id: conversation, name })}</bdi>,
        })}{" "}
        ·{" "}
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
