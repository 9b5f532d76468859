// Chooses the time of a reminder or a scheduled message.

import { type JSX, createPortal } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { AHEAD_MAX_DAYS } from "../../limits";
import { Dialog } from "../components/dialog";
import { Icon } from "../components/icon";
import { useFiles } from "../files/files";
import { moveButtonFocus } from "../messages/message-focus";
import { useNavigation } from "../navigation";
import { asSentence } from "../util/sentences";
import { formatWhen } from "../util/time-format";
import { TIME_CHOICES, fieldValueOf, morningAfter } from "./times";

interface Props {
  title: string;
  beside: DOMRect;
  /** Why no time can be chosen yet. */
  problem?: string | undefined;
  /** The time that is being changed. */
  current?: number | undefined;
  onPick: (ms: number) => void;
  /** Given if there is a reminder to remove. */
  onRemove?: (() => void) | undefined;
  onClose: () => void;
}

/** As in `plans.css`. */
const WIDTH_PX = 300;

/** Its buttons are at the end of a row, so the menu's right edge is aligned with theirs. */
const endingAt = ({ right, y, height }: DOMRect) => new DOMRect(right - WIDTH_PX, y, WIDTH_PX, height);

export function TimeMenu({ title, beside, problem, current, onPick, onRemove, onClose }: Props): JSX.Element {
  const { session } = useFiles();
  // The servers' clock decides what is due, and the menu may stay open for long.
  const now = () => session.show({ count: 0, last: null }).clock_ms || Date.now();
  const [openedAt] = useState(now);
  const [isPicking, setPicking] = useState(false);
  const pick = (ms: number) => {
    onClose();
    onPick(ms);
  };
  const remove = () => {
    onClose();
    onRemove?.();
  };
  return createPortal(
    <Dialog name={title} variant="card message-menu time-menu" beside={endingAt(beside)} onClose={onClose}>
      <h2>{title}</h2>
      {problem ? (
        <p>{problem}</p>
      ) : isPicking ? (
        <TimeForm
          action={title}
          {...{ now, pick }}
          start={current && current > openedAt ? current : morningAfter(openedAt, 1)}
        />
      ) : (
        <div class="menu" onKeyDown={moveButtonFocus}>
          {TIME_CHOICES.map(([label, timeAfter]) => (
            <button key={label} onClick={() => pick(timeAfter(now()))}>
              {t(label)} <small>{formatWhen(timeAfter(openedAt), openedAt, "today")}</small>
            </button>
          ))}
          <hr />
          <button onClick={() => setPicking(true)}>
            {t("later-pick")} <Icon name="calendar" />
          </button>
          {onRemove && <button onClick={remove}>{t("reminder-remove")}</button>}
        </div>
      )}
    </Dialog>,
    document.body,
  );
}

const focus = (field: HTMLElement | null) => field?.focus();

function TimeForm({
  action,
  start,
  now,
  pick,
}: {
  action: string;
  start: number;
  now: () => number;
  pick: (ms: number) => void;
}) {
  const [value, setValue] = useState(() => fieldValueOf(start));
  const [problem, setProblem] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    const ms = new Date(value).getTime();
    if (ms <= now()) setProblem(t("later-past"));
    else if (ms <= now() + AHEAD_MAX_DAYS * 86_400_000) pick(ms);
    else setProblem(asSentence(t("time-too-far", { days: AHEAD_MAX_DAYS })));
  };
  return (
    <form onSubmit={submit}>
      <label>
        <small>{t("later-time")}</small>
        <input
          ref={focus}
          type="datetime-local"
          required
          value={value}
          onInput={(event) => {
            setValue(event.currentTarget.value);
            setProblem("");
          }}
        />
      </label>
      {problem && (
        <span class="warning" role="alert">
          {problem}
        </span>
      )}
      <button class="primary">{action}</button>
    </form>
  );
}

/** Sets, moves or removes the reminder of the message with this link. */
export function ReminderMenu({
  link,
  isSet,
  ...menu
}: Pick<Props, "beside" | "current" | "onClose"> & { link: string; isSet: boolean }): JSX.Element {
  const { act } = useNavigation();
  const remind = (ms: number | null) => act({ plans: { remind: [link, ms] } });
  return (
    <TimeMenu
      {...menu}
      title={t("reminder-set")}
      onPick={remind}
      onRemove={isSet ? () => remind(null) : undefined}
    />
  );
}
