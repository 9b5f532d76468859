// An alert of a paging webhook. It changes in place, and is red only while it needs someone.

import type { ComponentChildren, JSX } from "preact";
import { formatList, t, tx } from "../../i18n";
import type { Action, AlertCard, Author, TimelineEntry } from "../../types";
import { Icon, type IconName } from "../components/icon";
import { UnsentAcknowledgement } from "../messages/urgency";
import { usePeople } from "../people/use-people";
import { formatDuration, formatTimeOrDay } from "../util/time-format";

const MINUTE = 60_000;
const ICONS: Record<Stage, IconName> = {
  firing: "bell",
  escalated: "rise",
  acknowledged: "eye",
  resolved: "check",
};

type Stage = AlertCard["state"] | "escalated";

interface Props {
  entry: TimelineEntry;
  alert: AlertCard;
  now: number;
  tabIndex: number;
  act: (action: Action) => void;
}

function stageOf({ state, escalation, is_unpaged: isUnpaged }: AlertCard, now: number): Stage {
  return state === "firing" && escalation && now >= escalation[1] && !isUnpaged ? "escalated" : state;
}

function stageLabel(stage: Stage): string {
  if (stage === "firing") return t("alert-firing");
  if (stage === "escalated") return t("alert-escalated");
  return stage === "resolved" ? t("alert-resolved") : t("alert-acknowledged");
}

const groupOf = (name: string): JSX.Element => <bdi class="alert-group">@{name}</bdi>;

function Names({ users, you }: { users: Author[]; you: string }): ComponentChildren {
  const people = usePeople();
  const others = users.filter((user) => !user.is_me).map((user) => people.name(user));
  return (
    <b>
      <bdi>{formatList(users.length > others.length ? [you, ...others] : others)}</bdi>
    </b>
  );
}

/** Whom an open alert pages. The names are those from when it fired. */
function Paging({ alert, now }: { alert: AlertCard; now: number }): ComponentChildren {
  const { escalation, paged } = alert;
  const group = groupOf(alert.group);
  const names = <Names users={paged} you={t("urgent-for-you")} />;
  if (now >= alert.pages_until_ms) return <p>{t("alert-pages-stopped")}</p>;
  if (alert.is_unpaged)
    return (
      <p>
        <b class="warning">{t("alert-unpaged")}</b>
        <small>{tx("alert-keeps-trying", { group })}</small>
      </p>
    );
  if (escalation && alert.skipped_group)
    return (
      <p>
        {tx("alert-paged", { group: groupOf(escalation[0]), names })}
        <small>{tx("alert-group-unreachable", { group })}</small>
      </p>
    );
  if (escalation && now >= escalation[1])
    return (
      <p>
        {tx("alert-paging-both", { group, fallback: groupOf(escalation[0]) })}
        <small>
          {alert.is_group_unreachable ? tx("alert-group-unreachable", { group }) : t("alert-no-answer")}
        </small>
      </p>
    );
  return (
    <p>
      {paged.length > 0 ? tx("alert-paged", { group, names }) : tx("alert-paging", { group })}{" "}
      {escalation && (
        <span class="subtle">
          {tx("alert-then", {
            group: groupOf(escalation[0]),
            time: formatDuration(Math.max(1, Math.round((escalation[1] - now) / MINUTE)) * MINUTE),
          })}
        </span>
      )}
    </p>
  );
}

function Footer({ entry, alert, now, tabIndex, act }: Props): ComponentChildren {
  const acknowledged = entry.urgency?.acknowledged ?? [];
  // A click leaves the focus in the composer.
  const button = (style: string, label: string, action: Action): ComponentChildren => (
    <button
      class={style}
      tabIndex={style === "primary" ? 0 : tabIndex}
      onMouseDown={(event) => event.preventDefault()}
      onClick={() => act(action)}
    >
      {label}
    </button>
  );
  const undo = button("link", t("alert-undo"), { toggle_reaction: [entry.id, "✅"] });
  if (entry.urgency?.is_acknowledgement_unsent)
    return (
      <div class="alert-footer">
        <Paging alert={alert} now={now} />
        <UnsentAcknowledgement />
        {undo}
      </div>
    );
  if (alert.state === "acknowledged")
    return (
      <div class="alert-footer">
        <p>
          {tx("alert-acknowledged-by", { names: <Names users={acknowledged} you={t("urgent-by-you")} /> })}
        </p>
        {acknowledged.some((user) => user.is_me) && undo}
      </div>
    );
  return (
    <div class="alert-footer">
      <Paging alert={alert} now={now} />
      {alert.is_last_of_several &&
        button("secondary", t("alert-acknowledge-all"), { paging: "acknowledge_all" })}
      {button("primary", t("urgent-acknowledge"), { attention: { acknowledge: entry.id } })}
    </div>
  );
}

export function Alert(props: Props): ComponentChildren {
  const { alert, tabIndex } = props;
  // The servers' time is unknown after a start without a connection.
  const now = props.now || Date.now();
  const stage = stageOf(alert, now);
  const isOver = stage === "resolved";
  const links = [
    { name: t("alert-source"), url: alert.source },
    { name: t("alert-runbook"), url: alert.runbook },
  ].filter(({ url }) => url);
  const heading = (
    <>
      <b class="alert-state">
        <Icon name={ICONS[stage]} /> {stageLabel(stage)}
      </b>{" "}
      <bdi class="alert-title">{alert.title}</bdi>{" "}
      <small>
        {isOver
          ? alert.lasted_ms !== null && t("alert-lasted", { duration: formatDuration(alert.lasted_ms) })
          : t("alert-since", { time: formatTimeOrDay(alert.started_ms, now) })}
      </small>
    </>
  );
  const details = (
    <div class="alert-details">
      {alert.description && <p dir="auto">{alert.description}</p>}
      {alert.labels.map((label, index) => (
        <code key={index}>{label}</code>
      ))}
      {links.map(({ name, url }) => (
        <a key={name} href={url} title={url} target="_blank" rel="noopener noreferrer" tabIndex={tabIndex}>
          {name}
        </a>
      ))}
    </div>
  );
  return isOver ? (
    <details class="alert-card is-resolved">
      <summary class="alert-heading" tabIndex={tabIndex}>
        {heading}
      </summary>
      {details}
    </details>
  ) : (
    <div class={`alert-card is-${stage}${alert.is_unpaged ? " is-unpaged" : ""}`}>
      <p class="alert-heading">{heading}</p>
      {details}
      <Footer {...props} now={now} />
    </div>
  );
}
