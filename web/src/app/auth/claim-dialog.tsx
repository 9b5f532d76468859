// Asks whether this account should get the imported identity that a personal invitation carries.

import type { JSX } from "preact";
import { formatList, t, tx } from "../../i18n";
import type { OfferedIdentity } from "../../types";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";
import { RequestForm } from "../components/request-form";

/** `Ann Lee (@ann)`, in bold. */
export function IdentityName({ nick, full_name: name }: OfferedIdentity): JSX.Element {
  return (
    <b>
      <bdi>{name ? `${name} (@${nick})` : nick}</bdi>
    </b>
  );
}

interface Props {
  session: ChatSession;
  offer: OfferedIdentity;
  /** The user's nickname. */
  me: string;
}

export function ClaimDialog({ session, offer, me }: Props): JSX.Element {
  const close = (): void => session.act({ account: "dismiss_identity_offer" });
  const rooms = formatList([
    t("imported-public-rooms", { count: offer.public_rooms }),
    t("imported-private-rooms", { count: offer.private_rooms }),
  ]);
  const account = (
    <b>
      <bdi>@{me}</bdi>
    </b>
  );
  return (
    <Dialog name={t("claim-title")} variant="centered" onClose={close}>
      {/* It opens unasked, so a stray Enter must not confirm it. */}
      <h2 tabIndex={-1} autofocus>
        {t("claim-title")}
      </h2>
      <RequestForm
        session={session}
        request={() => "claim_identity"}
        submitLabel={t("claim-confirm")}
        onDone={close}
      >
        <p>{tx("claim-for", { name: <IdentityName {...offer} /> })}</p>
        <p>{tx("claim-effect", { account, rooms })}</p>
      </RequestForm>
      <button type="button" class="secondary" onClick={close}>
        {t("login-not-now")}
      </button>
      <small>{t("claim-later")}</small>
    </Dialog>
  );
}
