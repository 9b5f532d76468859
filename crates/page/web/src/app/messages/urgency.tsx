// The state of an urgent message, and the banner that announces one.

import type { Author, ChatNotification, Urgency } from "../../types";
import { IconButton } from "../components/icon";

const list = new Intl.ListFormat("en-GB");

/** "you, ann and bob". */
const namesOf = (people: Author[]) =>
  list.format([
    ...people.filter((one) => one.is_me).map(() => "you"),
    ...people.filter((one) => !one.is_me).map((one) => one.nick),
  ]);

export const UrgentTag = () => <small class="tag urgent">Urgent</small>;

/** Who has acknowledged an urgent message and who hasn't, and the button that does it. */
export function Acknowledgements({ urgency, acknowledge }: { urgency: Urgency; acknowledge: () => void }) {
  const { acknowledged, waiting, missing_sites: sites } = urgency;
  return (
    <div class="acknowledgements" aria-live="off">
      {urgency.needs_my_acknowledgement && (
        <button
          class="primary"
          // A click leaves the focus in the composer. From the keyboard, it moves to the message.
          onMouseDown={(event) => event.preventDefault()}
          onClick={({ currentTarget: button }) => {
            if (button.matches(":focus")) button.closest<HTMLElement>(".message")?.focus();
            acknowledge();
          }}
        >
          Acknowledge
        </button>
      )}
      <small>
        {acknowledged.length > 0 && (
          <>
            Acknowledged by <bdi>{namesOf(acknowledged)}</bdi>
          </>
        )}
        {waiting.length > 0 && (
          <>
            {acknowledged.length > 0 ? " · waiting" : "Waiting"} for <bdi>{namesOf(waiting)}</bdi>
          </>
        )}
      </small>
      {sites.length > 0 && (
        <small class="warning">
          Not yet delivered to <bdi>{list.format(sites)}</bdi>
        </small>
      )}
    </div>
  );
}

interface BannerProps {
  message: ChatNotification;
  open: () => void;
  dismiss: () => void;
}

/** Works without permission to notify, and returns with each reminder. */
export function UrgentBanner({ message, open, dismiss }: BannerProps) {
  return (
    <div class="banner warning urgent-banner">
      <p role="alert" key={message.round}>
        <UrgentTag />{" "}
        <b>
          <bdi>{message.author}</bdi>
        </b>{" "}
        <bdi>{message.text}</bdi>
      </p>
      <button class="secondary" onClick={open}>
        Show
      </button>
      <IconButton icon="close" label="Hide until the next reminder" onClick={dismiss} />
    </div>
  );
}
