// One entry of the timeline. A message shows its delivery state until it is replicated.

import { Component } from "preact";
import type { TimelineEntry, Author } from "../../types";
import { ConfirmButton } from "../components/confirm";
import { nickColorClass } from "../util/nick-color";
import { localSettings } from "../local-settings";
import { deepEqual } from "../util/deep-equal";
import { MessageText, directionOf } from "./message-text";
import { formatIso, formatTime, formatDateTime } from "../util/time-format";

export interface MessageActions {
  /** Called when an author's name is clicked. */
  openUserCard: (who: Author, beside: Element) => void;
  retry: (id: number) => void;
  dismiss: (id: number) => void;
}

interface Props {
  entry: TimelineEntry;
  isContinuation: boolean;
  actions: MessageActions;
}

/** A timeline entry. It only renders again if it has changed, which few do. */
export class MessageRow extends Component<Props> {
  override shouldComponentUpdate(next: Props) {
    return next.isContinuation !== this.props.isContinuation || !deepEqual(next.entry, this.props.entry);
  }

  override render(props: Props) {
    return draw(props);
  }
}

function draw({ entry, isContinuation, actions }: Props) {
  const body = (
    <div class="text" dir={directionOf(entry.text)}>
      <MessageText text={entry.text} />
      <DeliveryStatus entry={entry} actions={actions} />
    </div>
  );
  const attributes = { "data-line": entry.id };
  switch (entry.kind) {
    case "event":
      return (
        <div class="line fact" {...attributes}>
          {body}
        </div>
      );
    case "info":
    case "error":
      return (
        <div class={entry.kind === "info" ? "line answer" : "line trouble"} {...attributes}>
          {body}
          <button
            class="quiet"
            onClick={() => actions.dismiss(entry.id)}
            aria-label="Dismiss"
            title="Only visible to you. Dismiss"
          >
            ×
          </button>
        </div>
      );
    case "emote":
    case "notice":
      return (
        <div class={entry.kind === "emote" ? "line done" : "line done told"} {...attributes}>
          <Time ms={entry.time_ms} />
          <div class="text" dir={directionOf(entry.text)}>
            {entry.author && <Name who={entry.author} actions={actions} />}
            {entry.kind === "emote" ? " " : ": "}
            <MessageText text={entry.text} />
            <DeliveryStatus entry={entry} actions={actions} />
          </div>
        </div>
      );
    case "message":
      return isContinuation ? (
        <div class="line more" {...attributes}>
          <Time ms={entry.time_ms} />
          <span class="unseen">{entry.author && nameOf(entry.author)}: </span>
          {body}
        </div>
      ) : (
        <div class="line said" {...attributes}>
          <Avatar nick={entry.author ? nameOf(entry.author) : "?"} />
          <div class="head-line">
            {entry.author && <Name who={entry.author} actions={actions} />}
            <Time ms={entry.time_ms} />
          </div>
          {body}
        </div>
      );
  }
}

/** Unsent messages are restored after a reload, before any server has reported the user's nickname. */
const nameOf = (who: Author) => who.nick || localSettings.name;

/** The first letter of a nickname, in its color. */
export function Avatar({ nick }: { nick: string }) {
  const [first = "?"] = nick;
  return (
    <span class={`face ${nickColorClass(nick)}`} aria-hidden="true">
      {first}
    </span>
  );
}

function Name({ who, actions }: { who: Author; actions: MessageActions }) {
  // Not a Tab stop, or every message would add one. Keyboard users open user cards from the member list.
  return (
    <button
      class={`who ${nickColorClass(nameOf(who))}`}
      tabIndex={-1}
      onClick={(event) => actions.openUserCard(who, event.currentTarget)}
    >
      <bdi>{nameOf(who)}</bdi>
    </button>
  );
}

function Time({ ms }: { ms: number }) {
  if (!ms) return <time />;
  return (
    <time dateTime={formatIso(ms)} title={formatDateTime(ms)}>
      {formatTime(ms)}
    </time>
  );
}

/** The state of a message that isn't replicated yet. CSS delays the states that are usually brief. */
function DeliveryStatus({
  entry: { id, delivery: state },
  actions,
}: {
  entry: TimelineEntry;
  actions: MessageActions;
}) {
  if (state === "replicated") return null;
  if (state === "sending" || state === "stored") {
    return (
      <span key={state} class={`state ${state}`}>
        {state === "sending" ? "sending" : "on one server only"}
      </span>
    );
  }
  const [what, reason] =
    "rejected" in state ? ["not sent", state.rejected] : ["possibly not sent", state.unconfirmed];
  return (
    <span class="state unsaid">
      <span>
        {what}
        {reason && ": "}
        <bdi>{reason}</bdi>
      </span>
      <button onClick={() => actions.retry(id)}>retry</button>
      <ConfirmButton
        title="Discard this message?"
        action="Discard"
        label="discard…"
        variant=""
        onConfirm={() => actions.dismiss(id)}
      >
        Its text is removed from this device, so you can't send it again.
      </ConfirmButton>
    </span>
  );
}
