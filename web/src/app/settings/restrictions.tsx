// A room's key, member limit, topic lock, voiced members and masks. Everyone in the room sees them, and moderators can
// change them.

import { useLayoutEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { RestrictionKind, RoomRestrictions } from "../../types";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";
import { Field, RequestForm } from "../components/request-form";
import { Switch } from "../components/card";

/** A kind of restriction that has values. Its texts are message IDs. */
interface Kind {
  name: RestrictionKind;
  title: string;
  remove: string;
  effect: string;
  /** The label of the field for a new value. */
  field: string;
  values: (all: RoomRestrictions) => string[];
}

const MASK_FIELD = "restrictions-mask";

const KINDS: Kind[] = [
  {
    name: "key",
    title: "restrictions-key",
    remove: "restrictions-key-remove",
    effect: "restrictions-key-effect",
    field: "restrictions-new-key",
    values: ({ key }) => (key === null ? [] : [key]),
  },
  {
    name: "limit",
    title: "restrictions-member-limit",
    remove: "restrictions-member-limit-remove",
    effect: "restrictions-member-limit-effect",
    field: "restrictions-number-of-members",
    values: ({ limit }) => (limit === null ? [] : [String(limit)]),
  },
  {
    name: "voice",
    title: "restrictions-voiced-member",
    remove: "restrictions-voiced-member-remove",
    effect: "restrictions-voiced-member-effect",
    field: "restrictions-members-name",
    values: ({ voiced }) => voiced,
  },
  {
    name: "ban_mask",
    title: "restrictions-ban",
    remove: "restrictions-ban-remove",
    effect: "restrictions-ban-effect",
    field: MASK_FIELD,
    values: ({ ban_masks }) => ban_masks,
  },
  {
    name: "except_mask",
    title: "restrictions-ban-exception",
    remove: "restrictions-ban-exception-remove",
    effect: "restrictions-ban-exception-effect",
    field: MASK_FIELD,
    values: ({ except_masks }) => except_masks,
  },
  {
    name: "invite_mask",
    title: "restrictions-standing-invitation",
    remove: "restrictions-standing-invitation-remove",
    effect: "restrictions-standing-invitation-effect",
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
  const title = t("restrictions-title", { room: name });
  return (
    <Dialog name={title} variant="centered invite restrictions" onClose={onClose}>
      <h2>{title}</h2>
      {error !== undefined && (
        <p class="warning" role="alert">
          {error}
        </p>
      )}
      {!all && error === undefined && <p role="status">{t("app-loading")}</p>}
      {all && (
        <>
          <div class="menu">
            <Switch
              name={t("restrictions-topic-lock")}
              isOn={all.is_topic_locked}
              isOff={!isModerator}
              toggle={() => change("topic_lock", "", !all.is_topic_locked)}
            />
          </div>
          <section aria-label={t("restrictions-current-restrictions")}>
            {rows.length === 0 && <p>{t("restrictions-none")}</p>}
            <ul hidden={rows.length === 0}>
              {rows.map(({ kind, value }) => (
                <li key={`${kind.name} ${value}`}>
                  <div>
                    <small>{t(kind.title)}</small>
                    <bdi>{value}</bdi>
                  </div>
                  {isModerator && (
                    <button
                      aria-label={t(kind.remove, { value })}
                      onClick={() => change(kind.name, value, false)}
                    >
                      {t("restrictions-remove")}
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
    <section aria-label={t("restrictions-add-a-restriction")}>
      <RequestForm
        session={props.session}
        submitLabel={t("app-save")}
        request={() => {
          if (!kind || !value.trim()) return null;
          props.onRequest();
          return { set_restriction: { room: props.room, kind: kind.name, value: value.trim(), on: true } };
        }}
        onDone={() => setValue("")}
      >
        <label>
          <small>{t("restrictions-add-or-change")}</small>
          <select value={name} onChange={(event) => setName(event.currentTarget.value)}>
            {KINDS.map((kind) => (
              <option key={kind.name} value={kind.name}>
                {t(kind.title)}
              </option>
            ))}
          </select>
        </label>
        <Field name={kind ? t(kind.field) : ""} value={value} set={setValue} />
        <small>{kind && t(kind.effect)}</small>
      </RequestForm>
    </section>
  );
}
