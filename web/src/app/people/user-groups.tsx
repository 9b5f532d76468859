// Lists the user groups. Administrators change them here, and editors change their members.

import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { formatList, t } from "../../i18n";
import { EDITORS_MAX, MEMBERS_MAX } from "../../limits";
import type {
  Author,
  Fallback,
  PagingState,
  Profile,
  Snapshot,
  UserGroupAction,
  UserGroupSummary,
} from "../../types";
import { ConfirmButton } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { Field } from "../components/request-form";
import { useNavigation } from "../navigation";
import { FallbackFields, WebhookReach, describeFallback, usePagingRefresh } from "../paging/setup";
import { PeoplePicker } from "./people-picker";
import { usePeople } from "./use-people";

const NEW_GROUP: UserGroupSummary = { name: "", members: [], editors: [] };

export function UserGroupsDialog({ snapshot, onClose }: { snapshot: Snapshot; onClose: () => void }) {
  return (
    <Dialog name={t("groups-title")} variant="centered compose" onClose={onClose}>
      <h2>{t("groups-title")}</h2>
      <UserGroups snapshot={snapshot} />
    </Dialog>
  );
}

export function UserGroups({ snapshot }: { snapshot: Snapshot }): JSX.Element {
  const { act } = useNavigation();
  const people = usePeople();
  const { groups, status, names } = snapshot.user_groups;
  const { fallbacks, webhooks } = snapshot.paging;
  const isAdministrator = snapshot.chat.can_administer;
  const [edited, setEdited] = useState<UserGroupSummary | null>(null);
  const root = useRef<HTMLDivElement>(null);
  const isConnected = snapshot.connection === "connected";
  useLayoutEffect(() => {
    if (!isConnected || edited) return;
    act({ user_groups: "load" });
    act({ paging: "load" });
  }, [isConnected, edited, JSON.stringify(names)]);
  usePagingRefresh(snapshot, !edited);
  const edit = (group: UserGroupSummary | null) => {
    // The button is about to disappear.
    root.current?.focus();
    setEdited(group);
  };
  const namesOf = (users: Author[]) => formatList(users.map((user) => people.name(user)));
  return (
    <div ref={root} class="user-groups" tabIndex={-1}>
      {edited ? (
        <GroupForm group={edited} {...{ snapshot }} onClose={() => edit(null)} />
      ) : (
        <>
          <p class="subtle">{t("groups-hint")}</p>
          {groups === null && typeof status !== "object" && <p class="subtle">{t("app-loading")}</p>}
          <ul>
            {groups?.map((group) => (
              <li key={group.name}>
                <div>
                  <b>
                    <bdi>@{group.name}</bdi>
                  </b>
                  <small>{namesOf(group.members) || t("groups-no-members")}</small>
                  {fallbacks.map(
                    ([name, fallback]) =>
                      name === group.name && <small key={name}>{describeFallback(fallback)}</small>,
                  )}
                </div>
                {(isAdministrator || group.editors.some(({ is_me }) => is_me)) && (
                  <button
                    class="secondary"
                    aria-label={t("groups-edit-named", { name: group.name })}
                    onClick={() => edit(group)}
                  >
                    {t("message-edit")}
                  </button>
                )}
              </li>
            ))}
          </ul>
          {isAdministrator && (
            <button class="primary" onClick={() => edit(NEW_GROUP)}>
              {t("groups-create")}
            </button>
          )}
          {webhooks.length > 0 && <PagingWebhooks paging={snapshot.paging} canRevoke={isAdministrator} />}
        </>
      )}
    </div>
  );
}

function PagingWebhooks({ paging, canRevoke }: { paging: PagingState; canRevoke: boolean }): JSX.Element {
  const { act } = useNavigation();
  return (
    <>
      <h2>{t("paging-title")}</h2>
      <ul>
        {paging.webhooks.map((webhook) => (
          <li key={webhook.id}>
            <div>
              <bdi>
                {webhook.room === null
                  ? t("paging-other-room", { id: webhook.id })
                  : t("paging-in-room", { name: webhook.name, room: webhook.room })}
              </bdi>
              <WebhookReach webhook={webhook} />
            </div>
            {canRevoke && webhook.problem !== "revoked" && (
              <ConfirmButton
                label={t("app-revoke")}
                title={t("credentials-webhook-revoke-question", { name: webhook.name || webhook.id })}
                action={t("credentials-webhook-revoke")}
                onConfirm={() => act({ paging: { revoke: webhook.id } })}
              >
                {t("credentials-webhook-after-revoking")}
              </ConfirmButton>
            )}
          </li>
        ))}
      </ul>
      {typeof paging.status === "object" && (
        <p class="warning" role="alert">
          {paging.status.failed}
        </p>
      )}
    </>
  );
}

interface FormProps {
  group: UserGroupSummary;
  snapshot: Snapshot;
  onClose: () => void;
}

function GroupForm({
  group,
  snapshot: { chat, user_groups: state, paging },
  onClose,
}: FormProps): JSX.Element {
  const { act } = useNavigation();
  const [name, setName] = useState(group.name);
  const [members, setMembers] = useState<(Author | Profile)[]>(group.members);
  const [editors, setEditors] = useState<(Author | Profile)[]>(group.editors);
  /** Undefined until the user changes it. */
  const [fallback, setFallback] = useState<Fallback | null>();
  const [attempt, setAttempt] = useState<"saved" | "removed" | "fallback" | "taken" | null>(null);
  const [isNew, setNew] = useState(group === NEW_GROUP);
  const isSent = attempt === "saved" || attempt === "removed";
  const status = attempt === "fallback" ? paging.status : isSent ? state.status : "idle";
  // A new group must exist before it can get a fallback.
  useEffect(() => {
    if (status !== "done") return;
    if (attempt !== "saved" || fallback === undefined) {
      onClose();
      return;
    }
    act({ paging: { set_fallback: [name, fallback] } });
    setNew(false);
    setAttempt("fallback");
  }, [status, attempt]);
  const send = (action: UserGroupAction) => {
    if (status !== "pending") act({ user_groups: action });
    setAttempt(typeof action === "object" && "remove" in action ? "removed" : "saved");
  };
  const submit = (event: Event) => {
    event.preventDefault();
    const nicks = (users: { nick: string }[]) => users.map(({ nick }) => nick);
    const key = name.trim().replace(/^@+/, "").toLowerCase();
    // The same request changes a group, so it would replace that one's members.
    if (isNew && state.groups?.some((other) => other.name.toLowerCase() === key)) setAttempt("taken");
    else send({ set: [name, nicks(members), chat.can_administer ? nicks(editors) : null] });
  };
  const failure = attempt === "taken" ? t("groups-taken") : typeof status === "object" && status.failed;
  return (
    <form onSubmit={submit}>
      {isNew ? (
        <Field name={t("groups-name")} value={name} set={setName} />
      ) : (
        <b>
          <bdi>@{name}</bdi>
        </b>
      )}
      <PeoplePicker
        label={t("groups-members")}
        chosen={members}
        onChange={setMembers}
        max={MEMBERS_MAX}
        offersMe
      />
      {chat.can_administer && (
        <PeoplePicker
          label={t("groups-editors")}
          chosen={editors}
          onChange={setEditors}
          max={EDITORS_MAX}
          offersMe
        />
      )}
      {chat.can_administer && (
        <FallbackFields
          groups={state.names.map(([other]) => other).filter((other) => other !== group.name)}
          fallback={
            fallback === undefined
              ? (paging.fallbacks.find(([of]) => of === group.name)?.[1] ?? null)
              : fallback
          }
          set={setFallback}
        />
      )}
      {failure && (
        <p class="warning" role="alert">
          {failure}
        </p>
      )}
      <div class="dialog-buttons">
        {chat.can_administer && !isNew && (
          <ConfirmButton
            title={`@${name}`}
            action={t("groups-remove")}
            onConfirm={() => send({ remove: name })}
          >
            {t("groups-remove-effect")}
          </ConfirmButton>
        )}
        <button type="button" class="secondary" onClick={onClose}>
          {t("app-cancel")}
        </button>
        <button class="primary" aria-disabled={status === "pending"}>
          {t("composer-save")}
        </button>
      </div>
    </form>
  );
}
