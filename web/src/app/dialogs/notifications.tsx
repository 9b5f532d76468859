// When the user is notified, on all their devices: do not disturb, quiet hours, and what counts as a mention.

import { useLayoutEffect, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type { AttentionAction, DoNotDisturb, NotificationSettings, PagingState } from "../../types";
import { Dialog } from "../components/dialog";
import { NtfySettings } from "../paging/ntfy";
import { SilencedWarning } from "../paging/warning";
import { dayNumber, formatShortDay, formatTime } from "../util/time-format";
import { localTimeZone } from "../util/time-zone";
import { Switch } from "../components/card";

const MINUTE = 60_000;
/** In minutes after midnight. */
const DEFAULT_QUIET_HOURS: [number, number] = [22 * 60, 8 * 60];
const ALL_DAY: [number, number] = [0, 0];
const DEFAULT_WEEKEND_HOURS: [number, number] = [22 * 60, 10 * 60];
/** The hour at which a pause "until tomorrow" ends. */
const MORNING = 8;

/** Minutes after midnight as `22:00`, and back. */
const toClock = (minutes: number) => new Date(minutes * MINUTE).toISOString().slice(11, 16);
const fromClock = (clock: string) => Number(clock.slice(0, 2)) * 60 + Number(clock.slice(3, 5));

/** Why notifications are paused now, or null if they aren't. */
export function describePause(settings: NotificationSettings, now: number): string | null {
  const { do_not_disturb: pause, quiet_until_ms: until } = settings;
  if (!settings.is_quiet) return null;
  if (until === null) return t("notify-do-not-disturb");
  const time = formatTime(until);
  if (pause === "off" && until - now < 24 * 60 * MINUTE) return t("notify-quiet-until", { time });
  return dayNumber(until) === dayNumber(now)
    ? t("notify-paused-until", { time })
    : t("notify-paused-until-day", { day: formatShortDay(until, now), time });
}

function pausesFrom(now: number): [string, DoNotDisturb][] {
  const morning = new Date(now);
  const isNight = morning.getHours() < MORNING;
  morning.setHours(isNight ? MORNING : 24 + MORNING, 0, 0, 0);
  return [
    [t("notify-30-minutes"), { until: now + 30 * MINUTE }],
    [t("notify-1-hour"), { until: now + 60 * MINUTE }],
    [t("notify-4-hours"), { until: now + 240 * MINUTE }],
    [isNight ? t("notify-until-morning") : t("notify-until-tomorrow"), { until: morning.getTime() }],
    [t("notify-until-i-resume"), "on"],
  ];
}

interface Props {
  settings: NotificationSettings;
  paging: PagingState;
  /** Whether to start at the ntfy settings. */
  isAtNtfy: boolean;
  now: number;
  act: (action: AttentionAction) => void;
  onClose: () => void;
}

export function NotificationsDialog({ settings, paging, isAtNtfy, now, act, onClose }: Props) {
  const { quiet_hours: hours, requires_at: requiresAt, silences_urgent: silencesUrgent } = settings;
  const weekend = settings.weekend_quiet_hours;
  const isAllDay = weekend !== null && weekend[0] === weekend[1];
  // The heading gets the focus, because in a field it would let the on-screen keyboard cover the form.
  useLayoutEffect(() => {
    const heading = isAtNtfy ? document.getElementById("ntfy") : null;
    heading?.focus();
    heading?.scrollIntoView({ block: "start" });
  }, [isAtNtfy]);
  return (
    <Dialog name={t("notify-notifications")} variant="centered notifications" onClose={onClose}>
      <h2 tabIndex={-1} autofocus>
        {t("notify-notifications")}
      </h2>
      <p role="status">{describePause(settings, now) ?? t("notify-scope")}</p>
      <section aria-labelledby="do-not-disturb">
        <h3 id="do-not-disturb">{t("notify-do-not-disturb")}</h3>
        <div class="pauses">
          {settings.do_not_disturb === "off" ? (
            pausesFrom(now).map(([label, pause]) => (
              <button key={label} class="secondary" onClick={() => act({ set_do_not_disturb: pause })}>
                {label}
              </button>
            ))
          ) : (
            <button class="primary" onClick={() => act({ set_do_not_disturb: "off" })}>
              {t("notify-resume-notifications")}
            </button>
          )}
        </div>
      </section>
      <div class="menu">
        <Switch
          name={t("notify-quiet-hours-every-day")}
          isOn={hours !== null}
          toggle={() => act({ set_quiet_hours: hours ? null : DEFAULT_QUIET_HOURS })}
        />
        {hours && (
          <QuietHours
            key={hours.join()}
            hours={hours}
            zone={settings.time_zone}
            save={(hours) => act({ set_quiet_hours: hours })}
          />
        )}
        <Switch
          name={t("notify-weekend")}
          isOn={weekend !== null}
          toggle={() => act({ set_weekend_quiet_hours: weekend ? null : DEFAULT_WEEKEND_HOURS })}
        />
        {weekend && (
          <Switch
            name={t("notify-weekend-all-day")}
            isOn={isAllDay}
            toggle={() => act({ set_weekend_quiet_hours: isAllDay ? DEFAULT_WEEKEND_HOURS : ALL_DAY })}
          />
        )}
        {weekend && !isAllDay && (
          <QuietHours
            key={`weekend ${weekend.join()}`}
            hours={weekend}
            zone={settings.time_zone}
            save={(hours) => act({ set_weekend_quiet_hours: hours })}
          />
        )}
        <hr />
        <Switch
          name={t("notify-urgent")}
          isOn={!silencesUrgent}
          toggle={() => act({ set_silences_urgent: !silencesUrgent })}
        />
        <p>{t("notify-urgent-hint")}</p>
        {silencesUrgent && <SilencedWarning />}
        <hr />
        <Switch
          name={t("notify-requires-at")}
          isOn={requiresAt}
          toggle={() => act({ set_requires_at: !requiresAt })}
        />
        <p>{t("notify-requires-at-hint")}</p>
      </div>
      <NtfySettings paging={paging} settings={settings} />
    </Dialog>
  );
}

interface QuietHoursProps {
  hours: [number, number];
  /** The time zone in which they were set. */
  zone: string;
  save: (hours: [number, number]) => void;
}

function QuietHours({ hours, zone, save }: QuietHoursProps) {
  const [start, setStart] = useState(toClock(hours[0]));
  const [end, setEnd] = useState(toClock(hours[1]));
  const isChanged = start !== toClock(hours[0]) || end !== toClock(hours[1]);
  const here = localTimeZone();
  const isElsewhere = zone !== "" && zone !== here;
  return (
    <form
      class="quiet-hours"
      onSubmit={(event) => {
        event.preventDefault();
        if (start !== end) save([fromClock(start), fromClock(end)]);
      }}
    >
      <label>
        <small>{t("notify-from")}</small>
        <input type="time" required value={start} onInput={(event) => setStart(event.currentTarget.value)} />
      </label>
      <label>
        <small>{t("notify-until")}</small>
        <input type="time" required value={end} onInput={(event) => setEnd(event.currentTarget.value)} />
      </label>
      {zone !== "" && <p>{tx("notify-time-zone", { zone: <bdi>{zone}</bdi> })}</p>}
      {start === end ? (
        <p class="warning" role="alert">
          {t("notify-choose-two-different-times")}
        </p>
      ) : (
        (isChanged || isElsewhere) && (
          <button class="primary">
            {isElsewhere ? t("notify-save-in-zone", { zone: here }) : t("app-save")}
          </button>
        )
      )}
    </form>
  );
}
