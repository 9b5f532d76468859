// A room's webhooks and the user's API tokens. Both have a name and a secret that is shown once, and can be revoked.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { CredentialSummary, NewCredential } from "../../types";
import type { ChatSession } from "../chat-session";
import { ConfirmButton } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { Field, RequestForm } from "../components/request-form";
import { CopyLink } from "../dialogs/invite";
import { formatShortDay } from "../util/time-format";

interface Props {
  session: ChatSession;
  now: number;
  onClose: () => void;
}

export function WebhooksDialog({ name, ...props }: Props & { room: string; name: string }) {
  return (
    <CredentialsDialog
      {...props}
      title={`Webhooks of ${name}`}
      noun="webhook"
      secretNoun="URL"
      nameLabel="Name on its messages"
      caution="Anyone who has the URL can post in this room."
      afterRevoking="Its URL stops working permanently. Its messages stay."
    >
      A webhook lets another program post in this room. It accepts the same requests as Slack's incoming
      webhooks.
    </CredentialsDialog>
  );
}

export function TokensDialog(props: Props) {
  return (
    <CredentialsDialog
      {...props}
      room={null}
      title="API tokens"
      noun="token"
      secretNoun="token"
      nameLabel="What it is for"
      caution="Anyone who has the token can read your messages and post as you."
      afterRevoking="Programs that use it lose access permanently."
    >
      A token lets a program read and post as you through the HTTP API. It stops working if you set or change
      your password, or if the device that created it is logged out from another one.
    </CredentialsDialog>
  );
}

interface DialogProps extends Props {
  /** The room of the webhooks, or null for API tokens. */
  room: string | null;
  title: string;
  noun: string;
  /** What the user copies. */
  secretNoun: string;
  nameLabel: string;
  /** What the secret allows. */
  caution: string;
  afterRevoking: string;
  /** The introduction. */
  children: ComponentChildren;
}

function CredentialsDialog(props: DialogProps) {
  const { session, now, onClose, room, title, noun } = props;
  const [name, setName] = useState("");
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
              setCreating(false);
              load();
            }}
          >
            Create another {noun}
          </button>
        </>
      ) : (
        <>
          <p>{props.children}</p>
          <RequestForm
            session={session}
            submitLabel={`Create ${noun}`}
            request={() => {
              setCreating(true);
              return { create_credential: [room, name.trim()] };
            }}
          >
            <Field name={props.nameLabel} value={name} set={setName} />
          </RequestForm>
        </>
      )}
      <section aria-labelledby="credentials">
        <h3 id="credentials">Active {noun}s</h3>
        {error !== undefined && (
          <p class="warning" role="alert">
            {error}
          </p>
        )}
        {list?.length ? (
          <ul>
            {list.map((item) => (
              <li key={item.id}>
                <Summary item={item} now={now} />
                <ConfirmButton
                  label="Revoke"
                  title={`Revoke the ${noun} ${item.name}?`}
                  action={`Revoke ${noun}`}
                  onConfirm={() => revoke(item.id)}
                >
                  {props.afterRevoking}
                </ConfirmButton>
              </li>
            ))}
          </ul>
        ) : (
          error === undefined && <p>{list ? `No ${noun}s.` : "Loading…"}</p>
        )}
      </section>
    </Dialog>
  );
}

function Secrets({ created, secretNoun, caution }: DialogProps & { created: NewCredential }) {
  const { secrets, warning } = created;
  return (
    <>
      <p role="status">
        Copy the {secretNoun} now: it can't be shown again. {caution}
      </p>
      {secrets.map((secret, index) => (
        <CopyLink
          key={secret}
          link={secret}
          noun={secretNoun}
          label={`New ${secretNoun}${secrets.length > 1 ? ` ${String(index + 1)}` : ""}`}
          isSelected={index === 0}
        />
      ))}
      {warning !== null && <p class="warning">{warning}</p>}
    </>
  );
}

function Summary({ item, now }: { item: CredentialSummary; now: number }) {
  return (
    <div>
      <bdi>{item.name}</bdi>
      <small>
        Created {formatShortDay(item.created_ms, now)}
        {item.creator !== null && " by "}
        <bdi>{item.creator}</bdi> · ID {item.id}
      </small>
      {item.is_paused && (
        <small class="warning">Paused while its creator is removed, banned or suspended.</small>
      )}
    </div>
  );
}
