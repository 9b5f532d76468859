// A room's key, member limit, topic lock, voiced members and masks. Everyone in the room sees them, and moderators can
// change them.

import { useLayoutEffect, useState } from "preact/hooks";
import type { RestrictionKind, RoomRestrictions } from "../../types";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";
import { Field, RequestForm } from "../components/request-form";
import { Switch } from "../components/card";

/** A kind of restriction that has values. */
interface Kind {
  name: RestrictionKind;
  title: string;
  effect: string;
  /** The label of the field for a new value. */
  field: string;
  values: (all: RoomRestrictions) => string[];
}

const MASK_FIELD = "Name or mask, such as spam*";

const KINDS: Kind[] = [
  {
    name: "key",
    title: "Key",
    effect: "People need the key or an invitation to join, and only members can read the room.",
    field: "New key",
    values: ({ key }) => (key === null ? [] : [key]),
  },
  {
    name: "limit",
    title: "Member limit",
    effect: "While the room is full, people need an invitation to join.",
    field: "Number of members",
    values: ({ limit }) => (limit === null ? [] : [String(limit)]),
  },
  {
    name: "voice",
    title: "Voiced member",
    effect: "They can post while only moderators can.",
    field: "Member's name",
    values: ({ voiced }) => voiced,
  },
  {
    name: "ban_mask",
    title: "Ban",
    effect: "People who match can't join or read the room. Members who match can't post.",
    field: MASK_FIELD,
    values: ({ ban_masks }) => ban_masks,
  },
  {
    name: "except_mask",
    title: "Ban exception",
    effect: "Ban masks don't apply to people who match.",
    field: MASK_FIELD,
    values: ({ except_masks }) => except_masks,
  },
  {
    name: "invite_mask",
    title: "Standing invitation",
    effect: "Anyone who takes a matching name can join, even if the room is private.",
    field: MASK_FIELD,
    values: ({ invite_masks }) => invite_masks,
  },
];

interface Props {
  session: ChatSession;
  room: string;
  name: string;
  isModerator: boolean;
  onClose: () => void;
}

export function RestrictionsDialog({ session, room, name, isModerator, onClose }: Props) {
  /** Whether the latest request came from the form, which shows its own errors. */
  const [isAdding, setAdding] = useState(false);
  /** Until the first request, the state may still hold an older answer. */
  const [isRequested, setRequested] = useState(false);
  useLayoutEffect(() => {
    session.act({ account: { load_restrictions: room } });
    setRequested(true);
  }, [session, room]);
  const state = isRequested ? session.accountState() : undefined;
  const all = state?.restrictions?.room === room ? state.restrictions : undefined;
  const error = !isAdding && typeof state?.status === "object" ? state.status.failed : undefined;
  const change = (kind: RestrictionKind, value: string, on: boolean) => {
    setAdding(false);
    session.act({ account: { set_restriction: { room, kind, value, on } } });
  };
  const rows = all ? KINDS.flatMap((kind) => kind.values(all).map((value) => ({ kind, value }))) : [];
  const title = `Restrictions of ${name}`;
  return (
    <Dialog name={title} variant="centered invite restrictions" onClose={onClose}>
      <h2>{title}</h2>
      {error !== undefined && (
        <p class="warning" role="alert">
          {error}
        </p>
      )}
      {!all && error === undefined && <p role="status">Loading…</p>}
      {all && (
        <>
          <div class="menu">
            <Switch
              name="Only moderators can set the topic"
              isOn={all.is_topic_locked}
              isOff={!isModerator}
              toggle={() => change("topic_lock", "", !all.is_topic_locked)}
            />
          </div>
          <section aria-label="Current restrictions">
            {rows.length === 0 && <p>No key, member limit, voiced members or bans.</p>}
            <ul hidden={rows.length === 0}>
              {rows.map(({ kind, value }) => (
                <li key={`${kind.name} ${value}`}>
                  <div>
                    <small>{kind.title}</small>
                    <bdi>{value}</bdi>
                  </div>
                  {isModerator && (
                    <button
                      aria-label={`Remove ${kind.title.toLowerCase()} ${value}`}
                      onClick={() => change(kind.name, value, false)}
                    >
                      Remove
                    </button>
                  )}
                </li>
              ))}
            </ul>
          </section>
          {isModerator && <AddRestriction {...{ session, room }} onRequest={() => setAdding(true)} />}
        </>
      )}
    </Dialog>
  );
}

function AddRestriction(props: Pick<Props, "session" | "room"> & { onRequest: () => void }) {
  const [name, setName] = useState("key");
  const [value, setValue] = useState("");
  const kind = KINDS.find((kind) => kind.name === name);
  return (
    <section aria-label="Add a restriction">
      <RequestForm
        session={props.session}
        submitLabel="Save"
        request={() => {
          if (!kind || !value.trim()) return null;
          props.onRequest();
          return { set_restriction: { room: props.room, kind: kind.name, value: value.trim(), on: true } };
        }}
        onDone={() => setValue("")}
      >
        <label>
          <small>Add or change</small>
          <select value={name} onChange={(event) => setName(event.currentTarget.value)}>
            {KINDS.map((kind) => (
              <option key={kind.name} value={kind.name}>
                {kind.title}
              </option>
            ))}
          </select>
        </label>
        <Field name={kind?.field ?? ""} value={value} set={setValue} />
        <small>{kind?.effect}</small>
      </RequestForm>
    </section>
  );
}
