// One line of a conversation. A line on most disks needs no sign: only what isn't there yet says so.

import { Component } from "preact";
import type { TimelineEntry, Author } from "../../types";
import { ConfirmButton } from "../components/confirm";
import { hueOf } from "../util/nick-color";
import { own } from "../local-settings";
import { isSame } from "../util/deep-equal";
import { Text, directionOf } from "./message-text";
import { isoOf, minuteOf, momentOf } from "../util/time-format";

export interface Deeds {
  /** Somebody's name was clicked. */
  meet: (who: Author, beside: Element) => void;
  again: (line: number) => void;
  drop: (line: number) => void;
}

interface Props {
  line: TimelineEntry;
  isMore: boolean;
  deeds: Deeds;
}

/** A line, with all that belongs to it. Most lines are as they were whenever something is drawn. */
export class LineRow extends Component<Props> {
  override shouldComponentUpdate(next: Props) {
    return next.isMore !== this.props.isMore || !isSame(next.line, this.props.line);
  }

  override render(props: Props) {
    return draw(props);
  }
}

function draw({ line, isMore, deeds }: Props) {
  const body = (
    <div class="text" dir={directionOf(line.text)}>
      <Text text={line.text} />
      <Safety line={line} deeds={deeds} />
    </div>
  );
  const attributes = { "data-line": line.id };
  switch (line.kind) {
    case "event":
      return (
        <div class="line fact" {...attributes}>
          {body}
        </div>
      );
    case "info":
    case "error":
      return (
        <div class={line.kind === "info" ? "line answer" : "line trouble"} {...attributes}>
          {body}
          <button
            class="quiet"
            onClick={() => deeds.drop(line.id)}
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
        <div class={line.kind === "emote" ? "line done" : "line done told"} {...attributes}>
          <Time ms={line.time_ms} />
          <div class="text" dir={directionOf(line.text)}>
            {line.author && <Name who={line.author} deeds={deeds} />}
            {line.kind === "emote" ? " " : ": "}
            <Text text={line.text} />
            <Safety line={line} deeds={deeds} />
          </div>
        </div>
      );
    case "message":
      return isMore ? (
        <div class="line more" {...attributes}>
          <Time ms={line.time_ms} />
          <span class="unseen">{line.author && nameOf(line.author)}: </span>
          {body}
        </div>
      ) : (
        <div class="line said" {...attributes}>
          <Face nick={line.author ? nameOf(line.author) : "?"} />
          <div class="head-line">
            {line.author && <Name who={line.author} deeds={deeds} />}
            <Time ms={line.time_ms} />
          </div>
          {body}
        </div>
      );
  }
}

/** What was said before a reload is told before any server has told my name. */
const nameOf = (who: Author) => who.nick || own.name;

/** The first letter of a name, in its colour. */
export function Face({ nick }: { nick: string }) {
  const [first = "?"] = nick;
  return (
    <span class={`face ${hueOf(nick)}`} aria-hidden="true">
      {first}
    </span>
  );
}

function Name({ who, deeds }: { who: Author; deeds: Deeds }) {
  // By the keyboard people are met in the list of people: here they would be a stop at each line.
  return (
    <button
      class={`who ${hueOf(nameOf(who))}`}
      tabIndex={-1}
      onClick={(event) => deeds.meet(who, event.currentTarget)}
    >
      <bdi>{nameOf(who)}</bdi>
    </button>
  );
}

function Time({ ms }: { ms: number }) {
  if (!ms) return <time />;
  return (
    <time dateTime={isoOf(ms)} title={momentOf(ms)}>
      {minuteOf(ms)}
    </time>
  );
}

/** What a person should know of a line that is not safe. The style sheet lets what is soon over appear late. */
function Safety({ line: { id, delivery: state }, deeds }: { line: TimelineEntry; deeds: Deeds }) {
  if (state === "replicated") return null;
  if (state === "sending" || state === "stored") {
    return (
      <span key={state} class={`state ${state}`}>
        {state === "sending" ? "sending" : "on one server only"}
      </span>
    );
  }
  const [what, why] =
    "rejected" in state ? ["not sent", state.rejected] : ["possibly not sent", state.unconfirmed];
  return (
    <span class="state unsaid">
      <span>
        {what}
        {why && ": "}
        <bdi>{why}</bdi>
      </span>
      <button onClick={() => deeds.again(id)}>retry</button>
      <ConfirmButton
        title="Discard this message?"
        action="Discard"
        label="discard…"
        look=""
        onConfirm={() => deeds.drop(id)}
      >
        Its text is removed from this device, so you can't send it again.
      </ConfirmButton>
    </span>
  );
}
