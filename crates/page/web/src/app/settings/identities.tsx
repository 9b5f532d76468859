// An imported identity in the owner's dialog, where it can be assigned to an account.

import { useState } from "preact/hooks";
import { formatList, t, tx } from "../../i18n";
import type { IdentitySummary, UserSummary } from "../../types";
import type { ChatSession } from "../chat-session";
import { Confirm, ConfirmButton } from "../components/confirm";
import { Field } from "../components/request-form";

interface Props {
  session: ChatSession;
  identity: IdentitySummary;
  users: UserSummary[];
}

export function IdentityRow({ session, identity, users }: Props) {
  const { id, name, source, source_id: sourceId, holder } = identity;
  // Never prefilled with the identity's name, because anyone can choose that name.
  const [typed, setTyped] = useState("");
  const [isUnknown, setUnknown] = useState(false);
  const [chosen, setChosen] = useState<UserSummary>();
  const rooms = formatList([
    t("imported-public-rooms", { count: identity.public_rooms }),
    t("imported-private-rooms", { count: identity.private_rooms }),
  ]);
  const assign = (account: string | null) => {
    setTyped("");
    session.act({ account: { assign_identity: [id, account] } });
  };
  const choose = (event: Event) => {
    event.preventDefault();
    const nick = typed.trim().replace(/^@/, "").toLowerCase();
    const user = users.find((user) => user.nick.toLowerCase() === nick);
    setUnknown(!user);
    setChosen(user);
  };
  return (
    <details class="identity">
      <summary>
        <bdi>{name}</bdi>
        <small>
          {identity.is_bot && `${t("imported-bot")}, `}
          {holder === null ? t("imported-unassigned") : t("imported-assigned", { holder })}
        </small>
      </summary>
      <div class="menu">
        <p>{tx("imported-source", { id: <bdi>{sourceId}</bdi>, source: <bdi>{source}</bdi>, rooms })}</p>
        <form onSubmit={choose}>
          <Field name={t("imported-nickname")} value={typed} set={setTyped} />
          {isUnknown && (
            <p class="warning" role="alert">
              {t("imported-unknown-nickname")}
            </p>
          )}
          <button class="primary" aria-haspopup="dialog">
            {t("imported-assign")}
          </button>
        </form>
        {holder !== null && (
          <ConfirmButton
            title={t("imported-unassign-question", { name })}
            action={t("imported-unassign")}
            onConfirm={() => assign(null)}
          >
            {tx("imported-unassign-effect", { holder: <bdi>{holder}</bdi> })}
          </ConfirmButton>
        )}
      </div>
      {chosen && (
        <Confirm
          title={t("imported-assign-question", { name, nick: chosen.nick })}
          action={t("imported-assign-identity")}
          onConfirm={() => assign(chosen.account)}
          onClose={() => setChosen(undefined)}
        >
          {tx("imported-assign-effect", { nick: <bdi>{chosen.nick}</bdi>, rooms })}{" "}
          {holder !== null && holder !== chosen.nick && (
            <>{tx("imported-holder-loses", { holder: <bdi>{holder}</bdi> })} </>
          )}
          {chosen.is_registered ? t("imported-check") : t("imported-check-no-password")}
        </Confirm>
      )}
    </details>
  );
}
