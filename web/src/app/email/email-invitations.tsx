// Sending invitations by email: a link that was just created, or those of imported people.

import { useEffect, useState } from "preact/hooks";
import { locale, t } from "../../i18n";
import type { AccountAction, IdentitySummary } from "../../types";
import type { ChatSession } from "../chat-session";
import { ConfirmButton } from "../components/confirm";
import { Field, RequestForm } from "../components/request-form";

export function EmailInvitation({ session }: { session: ChatSession }) {
  const [typed, setTyped] = useState("");
  const [count, setCount] = useState(0);
  const [isSent, setSent] = useState(false);
  const request = (): AccountAction | null => {
    const addresses = [...new Set(typed.match(/[^\s,;]+/g))];
    setSent(false);
    setCount(addresses.length);
    return addresses.length > 0 ? { email: { send_invitation: { addresses, language: locale() } } } : null;
  };
  const onDone = () => {
    setSent(true);
    setTyped("");
  };
  return (
    <RequestForm {...{ session, request, onDone }} submitLabel={t("email-invite")}>
      <Field name={t("email-invite-addresses")} value={typed} set={setTyped} />
      <p role="status">{isSent && t("email-invited", { count })}</p>
    </RequestForm>
  );
}

const canBeInvited = ({ email, holder, is_bot, is_deactivated }: IdentitySummary) =>
  email !== "" && holder === null && !is_bot && !is_deactivated;

/** Offers to mail those of the identities that can be invited. The page shows any failure. */
export function EmailIdentities({
  session,
  identities,
}: {
  session: ChatSession;
  identities: IdentitySummary[];
}) {
  const [isSending, setSending] = useState(false);
  const [queued, setQueued] = useState<number>();
  const state = isSending ? session.accountState() : null;
  const isOver = state !== null && state.status !== "pending";
  useEffect(() => {
    if (!isOver) return;
    setSending(false);
    setQueued(state.emailed_identities);
  }, [isOver]);
  const invitees = identities.filter(canBeInvited);
  const count = invitees.length;
  if (count === 0) return null;
  const send = () => {
    const invite_identities = { identities: invitees.map(({ id }) => id), language: locale() };
    session.act({ account: { email: { invite_identities } } });
    setSending(true);
  };
  return (
    <div class="email-identities">
      <ConfirmButton
        variant="secondary"
        title={t("email-identities-question", { count })}
        action={t("email-identities", { count })}
        onConfirm={send}
      >
        {t("email-identities-effect")}{" "}
        {session.allowsGuests() && invitees.some((one) => one.is_external) && t("external-imported-open")}
      </ConfirmButton>
      <small role="status">
        {isSending ? t("app-please-wait") : queued !== undefined && t("email-invited", { count: queued })}
      </small>
    </div>
  );
}
