// The owner's "Manage people and rooms" dialog: roles, suspensions, password resets, rooms without moderators and
// imported identities.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { AccountAction, RoomSummary, UserSummary } from "../../types";
import { ConfirmButton } from "../components/confirm";
import { DeleteAccount } from "../dialogs/delete-account";
import { ReleaseName } from "../dialogs/release-name";
import { IdentityRow } from "./identities";
import { ResetButton } from "./reset-button";
import { Field, RequestForm } from "../components/request-form";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";
import { usePeople, usePeopleSearch } from "../people/use-people";
import { formatDuration } from "../util/time-format";

interface Props {
  session: ChatSession;
  now: number;
  invite: () => void;
  onClose: () => void;
}

/** The most rows that are shown. Searching finds the others. */
const ROWS_MAX = 200;

const PARTS = {
  people: { tab: "admin-tab-people", search: "admin-search-people" },
  rooms: { tab: "admin-tab-rooms", search: "admin-search-rooms" },
  imported: { tab: "admin-tab-imported", search: "admin-search-imported" },
};

export function AdminDialog({ session, now, invite, onClose }: Props) {
  const [query, setQuery] = useState("");
  const [part, setPart] = useState<"people" | "rooms" | "imported">("people");
  useEffect(() => {
    session.act({ account: "load_users" });
    session.act({ account: "load_rooms" });
    session.act({ account: "load_identities" });
  }, [session]);
  const { users: people, rooms, identities, status: outcome } = session.accountState();
  const fits = (name: string) => name.toLowerCase().includes(query.trim().toLowerCase());
  // The list has only nicknames, so the directory finds full names.
  const named = usePeopleSearch(part === "people" && query.trim() ? query : null).people;
  const counts = { people: people.length, rooms: rooms.length, imported: identities.length };
  const parts = (["people", "rooms", "imported"] as const).filter((one) => one !== "imported" || counts[one]);
  const found = {
    people: () =>
      people
        .filter((one) => fits(one.nick) || named.some(({ account }) => account === one.account))
        .sort((a, b) => a.nick.localeCompare(b.nick))
        .map((one) => <UserRow key={one.account} one={one} now={now} session={session} />),
    rooms: () =>
      rooms
        .filter((one) => fits(one.name))
        .sort((a, b) => a.name.localeCompare(b.name))
        .map((one) => <Room key={one.id} one={one} people={people} session={session} />),
    imported: () =>
      identities
        .filter((one) => [one.name, one.source_id, one.holder ?? ""].some(fits))
        .sort((a, b) => a.name.localeCompare(b.name))
        .map((one) => <IdentityRow key={one.id} identity={one} users={people} session={session} />),
  }[part]();
  return (
    <Dialog name={t("admin-manage-people-and-rooms")} variant="centered wide" onClose={onClose}>
      <h2>{t("admin-manage-people-and-rooms")}</h2>
      <fieldset aria-label={t("admin-show")}>
        {parts.map((one) => (
          <label key={one}>
            <input type="radio" name="part" checked={part === one} onChange={() => setPart(one)} />
            <span>{t(PARTS[one].tab, { count: counts[one] })}</span>
          </label>
        ))}
      </fieldset>
      <input
        aria-label={t(PARTS[part].search)}
        placeholder={t("admin-search")}
        value={query}
        onInput={(event) => setQuery(event.currentTarget.value)}
        autocomplete="off"
      />
      {typeof outcome === "object" && (
        <p class="warning" role="alert">
          {outcome.failed}
        </p>
      )}
      <div class="rows">
        {found.slice(0, ROWS_MAX)}
        {found.length > ROWS_MAX && <p>{t("admin-more", { count: found.length - ROWS_MAX })}</p>}
        {!found.length && <p>{t("admin-no-results")}</p>}
      </div>
      <button class="primary" onClick={invite}>
        {t("admin-invite-people")}
      </button>
    </Dialog>
  );
}

function Row({ name, note, children }: { name: string; note: string; children: ComponentChildren }) {
  return (
    <details>
      <summary>
        <bdi>{name}</bdi>
        <small>{note}</small>
      </summary>
      <div class="menu">{children}</div>
    </details>
  );
}

interface UserRowProps {
  one: UserSummary;
  now: number;
  session: ChatSession;
}

function UserRow({ one, now, session }: UserRowProps) {
  const send = (request: AccountAction) => () => session.act({ account: request });
  const { account, nick, role, presence: state, suspended } = one;
  const since = state !== "online" && "offline" in state ? state.offline.since_ms : 0;
  const fullName = usePeople().profile(one)?.name ?? "";
  const notes = [
    fullName && `@${nick}`,
    role === "founder" ? t("admin-note-owner") : role === "moderator" ? t("admin-note-can-invite") : "",
    suspended === null ? "" : t("admin-note-suspended"),
    one.is_registered ? "" : t("admin-note-no-password"),
    state === "online"
      ? t("admin-note-online")
      : since
        ? t("admin-note-offline-for", { duration: formatDuration(Math.max(now - since, 0)) })
        : "away" in state
          ? t("admin-note-away")
          : t("admin-note-offline"),
  ];
  return (
    <Row name={fullName || nick} note={notes.filter(Boolean).join(", ")}>
      {suspended !== null && <p>{suspended}</p>}
      {role === "founder" ? (
        <p>{t("admin-you-are-owner")}</p>
      ) : suspended !== null ? (
        <button onClick={send({ unsuspend: account })}>{t("admin-lift-suspension")}</button>
      ) : (
        <>
          <button
            onClick={send({ set_cluster_role: [account, role === "moderator" ? "member" : "moderator"] })}
          >
            {role === "moderator" ? t("admin-disallow-inviting") : t("admin-allow-inviting")}
          </button>
          <ResetButton {...{ session, account, nick }} />
          <ConfirmButton
            title={t("admin-suspend-question", { nick })}
            action={t("admin-suspend")}
            onConfirm={send({ suspend: [account, ""] })}
          >
            {t("admin-suspend-effect")}
          </ConfirmButton>
        </>
      )}
      {!one.is_registered && state !== "online" && <ReleaseName {...{ session, account, nick }} />}
      {role !== "founder" && <DeleteAccount session={session} user={one} />}
      {role !== "founder" && suspended === null && (
        <>
          <hr />
          <ConfirmButton
            title={t("admin-transfer-question", { nick })}
            action={t("admin-transfer-ownership")}
            onConfirm={send({ set_cluster_role: [account, "founder"] })}
          >
            {t("admin-transfer-effect")}
          </ConfirmButton>
        </>
      )}
    </Row>
  );
}

function Room({ one, people, session }: { one: RoomSummary; people: UserSummary[]; session: ChatSession }) {
  const [nick, setNick] = useState("");
  const members = t("admin-members", { count: one.members });
  return (
    <Row name={one.name} note={one.moderators ? members : t("admin-no-moderator", { members })}>
      {one.moderators ? (
        <p>{t("admin-moderators", { count: one.moderators })}</p>
      ) : (
        <RequestForm
          session={session}
          submitLabel={t("admin-make-moderator")}
          request={() => {
            const account = people.find((person) => person.nick === nick.trim())?.account;
            return account === undefined ? null : { appoint_moderator: [one.id, account] };
          }}
        >
          <Field name={t("admin-moderator-nickname")} value={nick} set={setNick} />
        </RequestForm>
      )}
    </Row>
  );
}
