// A room's webhooks and the user's API tokens. Both have a name and a secret that is shown once, and can be revoked.

import { useLayoutEffect, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type { CredentialSummary, NewCredential, PagingWebhook, Snapshot } from "../../types";
import type { ChatSession } from "../chat-session";
import { ConfirmButton } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { Field, RequestForm } from "../components/request-form";
import { CopyLink } from "../dialogs/invite";
import { GroupChoice, WebhookReach, usePagingRefresh } from "../paging/setup";
import { formatShortDay } from "../util/time-format";

interface Props {
  session: ChatSession;
  now: number;
  onClose: () => void;
}

const WEBHOOK_TEXTS = {
  introduction: "credentials-webhook-introduction",
  name: "credentials-webhook-name",
  create: "credentials-webhook-create",
  createAnother: "credentials-webhook-create-another",
  active: "credentials-webhook-active",
  none: "credentials-webhook-none",
  caution: "credentials-webhook-caution",
  secret: "credentials-webhook-secret",
  copy: "credentials-webhook-copy",
  revoke: "credentials-webhook-revoke",
  revokeQuestion: "credentials-webhook-revoke-question",
  afterRevoking: "credentials-webhook-after-revoking",
};

const TOKEN_TEXTS = {
  introduction: "credentials-token-introduction",
  name: "credentials-token-name",
  create: "credentials-token-create",
  createAnother: "credentials-token-create-another",
  active: "credentials-token-active",
  none: "credentials-token-none",
  caution: "credentials-token-caution",
  secret: "credentials-token-secret",
  copy: "credentials-token-copy",
  revoke: "credentials-token-revoke",
  revokeQuestion: "credentials-token-revoke-question",
  afterRevoking: "credentials-token-after-revoking",
};

export function WebhooksDialog({
  name,
  snapshot,
  ...props
}: Props & { room: string; name: string; snapshot: Snapshot }) {
  const { session } = props;
  const count = session.accountState().credentials?.items.length;
  useLayoutEffect(() => session.act({ paging: "load" }), [session, count]);
  usePagingRefresh(snapshot);
  return (
    <CredentialsDialog
      {...props}
      title={t("credentials-webhooks", { room: name })}
      texts={WEBHOOK_TEXTS}
      groups={snapshot.user_groups.names.map(([group]) => group)}
      paging={snapshot.paging.webhooks}
    />
  );
}

export function TokensDialog(props: Props) {
  return <CredentialsDialog {...props} room={null} title={t("credentials-api-tokens")} texts={TOKEN_TEXTS} />;
}

interface DialogProps extends Props {
  /** The room of the webhooks, or null for API tokens. */
  room: string | null;
  title: string;
  /** Message IDs. */
  texts: typeof TOKEN_TEXTS;
  /** The user groups that a new webhook could page. */
  groups?: string[];
  paging?: PagingWebhook[];
}

function CredentialsDialog(props: DialogProps) {
  const { session, now, onClose, room, title, texts, groups = [], paging = [] } = props;
  const [name, setName] = useState("");
  const [group, setGroup] = useState("");
  /** Whether the latest request came from the form, which shows its own errors. */
  const [isCreating, setCreating] = useState(false);
  /** Until the first request, the state may still hold another dialog's list and secret. */
  const [isRequested, setRequested] = useState(false);
  // This also forgets the secret.
  const load = () => session.act({ account: { load_credentials: room } });
  useLayoutEffect(() => {
    load();
    setRequested(true);
  }, [session, room]);
  const state = isRequested ? session.accountState() : undefined;
  const list = state?.credentials?.room === room ? state.credentials.items : undefined;
  const created = state?.new_credential?.room === room ? state.new_credential : undefined;
  const error = !isCreating && typeof state?.status === "object" ? state.status.failed : undefined;
  const revoke = (id: string) => {
    setCreating(false);
    session.act({ account: { revoke_credential: [room, id] } });
  };
  return (
    <Dialog name={title} variant="centered invite credentials" onClose={onClose}>
      <h2>{title}</h2>
      {created ? (
        <>
          <Secrets key={created.id} {...props} created={created} />
          <button
            class="link"
            onClick={() => {
              setName("");
              setGroup("");
              setCreating(false);
              load();
            }}
          >
            {t(texts.createAnother)}
          </button>
        </>
      ) : (
        <>
          <p>{t(texts.introduction)}</p>
          <RequestForm
            session={session}
            submitLabel={t(texts.create)}
            request={() => {
              setCreating(true);
              if (room !== null && group) return { create_paging_webhook: [room, name.trim(), group] };
              return { create_credential: [room, name.trim()] };
            }}
          >
            <Field name={t(texts.name)} value={name} set={setName} />
            <GroupChoice label={t("paging-choose")} groups={groups} chosen={group} choose={setGroup} />
            {group && <small>{t("paging-choose-hint")}</small>}
          </RequestForm>
        </>
      )}
      <section aria-labelledby="credentials">
        <h3 id="credentials">{t(texts.active)}</h3>
        {error !== undefined && (
          <p class="warning" role="alert">
            {error}
          </p>
        )}
        {list?.length ? (
          <ul>
            {list.map((item) => (
              <li key={item.id}>
                <Summary item={item} now={now} paging={paging.find(({ id }) => id === item.id)} />
                <ConfirmButton
                  label={t("app-revoke")}
                  title={t(texts.revokeQuestion, { name: item.name })}
                  action={t(texts.revoke)}
                  onConfirm={() => revoke(item.id)}
                >
                  {t(texts.afterRevoking)}
                </ConfirmButton>
              </li>
            ))}
          </ul>
        ) : (
          error === undefined && <p>{list ? t(texts.none) : t("app-loading")}</p>
        )}
      </section>
    </Dialog>
  );
}

function Secrets({ created, texts }: DialogProps & { created: NewCredential }) {
  const { secrets, warning } = created;
  return (
    <>
      <p role="status">{t(texts.caution)}</p>
      {secrets.map((secret, index) => (
        <CopyLink
          key={secret}
          link={secret}
          action={t(texts.copy)}
          label={`${t(texts.secret)}${secrets.length > 1 ? ` ${String(index + 1)}` : ""}`}
          isSelected={index === 0}
        />
      ))}
      {warning !== null && <p class="warning">{warning}</p>}
    </>
  );
}

function Summary({
  item,
  now,
  paging,
}: {
  item: CredentialSummary;
  now: number;
  paging: PagingWebhook | undefined;
}) {
  const created = { day: formatShortDay(item.created_ms, now), id: item.id };
  return (
    <div>
      <bdi>{item.name}</bdi>
      <small>
        {item.creator === null
          ? t("credentials-created", created)
          : tx("credentials-created-by", { ...created, creator: <bdi>{item.creator}</bdi> })}
      </small>
      {item.is_paused && <small class="warning">{t("credentials-paused")}</small>}
      {paging && <WebhookReach webhook={paging} />}
    </div>
  );
}
