// The state of an urgent message, and the banner that announces one.

import { formatList, t, tx } from "../../i18n";
import type { Author, ChatNotification, Urgency } from "../../types";
import { IconButton } from "../components/icon";
import { usePeople } from "../people/use-people";

export const UrgentTag = () => <small class="tag urgent">{t("urgent-tag")}</small>;

/** Stands in for the button until a server has the acknowledgement. CSS delays it, because that is usually brief. */
export const UnsentAcknowledgement = () => (
  <b class="warning unsent-acknowledgement" role="status">
    {t("urgent-unsent")}
  </b>
);

/** Who has acknowledged an urgent message and who hasn't, and the button that does it. */
export function Acknowledgements({ urgency, acknowledge }: { urgency: Urgency; acknowledge: () => void }) {
  const { acknowledged, waiting, missing_sites: sites } = urgency;
  const people = usePeople();
  const namesOf = (all: Author[], you: string) => (
    <bdi>
      {formatList([
        ...all.filter((one) => one.is_me).map(() => you),
        ...all.filter((one) => !one.is_me).map((one) => people.name(one)),
      ])}
    </bdi>
  );
  const names = {
    done: namesOf(acknowledged, t("urgent-by-you")),
    waiting: namesOf(waiting, t("urgent-for-you")),
  };
  return (
    <div class="acknowledgements" aria-live="off">
      {urgency.is_acknowledgement_unsent && <UnsentAcknowledgement />}
      {urgency.needs_my_acknowledgement && !urgency.is_acknowledgement_unsent && (
        <button
          class="primary"
          // A click leaves the focus in the composer. From the keyboard, it moves to the message.
          onMouseDown={(event) => event.preventDefault()}
          onClick={({ currentTarget: button }) => {
            if (button.matches(":focus")) button.closest<HTMLElement>(".message")?.focus();
            acknowledge();
          }}
        >
          {t("urgent-acknowledge")}
        </button>
      )}
      <small>
        {acknowledged.length > 0
          ? tx(waiting.length > 0 ? "urgent-partly-acknowledged" : "urgent-acknowledged", names)
          : waiting.length > 0 && tx("urgent-waiting", names)}
      </small>
      {sites.length > 0 && (
        <small class="warning">{tx("urgent-undelivered", { sites: <bdi>{formatList(sites)}</bdi> })}</small>
      )}
    </div>
  );
}

interface BannerProps {
  message: ChatNotification;
  /** How many earlier notifications wait behind this one. */
  more: number;
  open: () => void;
  dismiss: () => void;
}

/** Works without permission to notify, and returns with each reminder. */
export function UrgentBanner({ message, more, open, dismiss }: BannerProps) {
  return (
    <div class="banner warning urgent-banner">
      <p role="alert" key={message.round}>
        <UrgentTag />{" "}
        <b>
          <bdi>{message.author}</bdi>
        </b>{" "}
        <bdi>{message.text}</bdi>
      </p>
      {more > 0 && <b class="more-urgent">{t("urgent-more", { count: more })}</b>}
      <button class="secondary" onClick={open}>
        {t("urgent-show")}
      </button>
      <IconButton icon="close" label={t("urgent-hide")} onClick={dismiss} />
    </div>
  );
}
