// The servers' health: which ones are reachable, and what needs attention.

import type { JSX } from "preact";
import { t } from "../../i18n";
import { ClusterLogo } from "../components/cluster-logo";
import { Icon } from "../components/icon";
import { describeServer } from "../dialogs/connection";
import { ProblemList } from "../layout/health-banner";
import { formatDateTime } from "../util/time-format";
import { type PageProps, Summary } from "./parts";

export function ServersPage({ session, snapshot }: PageProps): JSX.Element | null {
  const { servers, problems, sites_away: sitesAway, connection } = snapshot;
  // Without a connection, nothing is known about them.
  if (connection !== "connected") return null;
  const up = servers.filter((server) => server.is_up).length;
  return (
    <>
      <div class="admin-health" role="status">
        <ClusterLogo servers={servers} />
        <div>
          <h3>{t("admin-servers-up", { up, count: servers.length })}</h3>
          {problems.length > 0 ? (
            <p class="warning">{t("shell-health")}</p>
          ) : (
            <p class="subtle">{up === servers.length ? t("admin-no-problems") : t("admin-servers-down")}</p>
          )}
        </div>
      </div>
      {problems.length > 0 && (
        <div class="admin-problems">
          <ProblemList problems={problems} />
        </div>
      )}
      <ul class="admin-list">
        {servers.map((server) => (
          <li key={server.name} class="admin-row">
            <Summary
              picture={
                <span class={server.is_up ? "admin-picture" : "admin-picture down"}>
                  <Icon name={server.is_up ? "server" : "urgent"} />
                </span>
              }
              name={server.name}
              note={describeServer(server)}
            />
          </li>
        ))}
      </ul>
      <p>
        <a href={`${session.liveOrigin()}/live`} target="_blank">
          {t("welcome-watch")}
        </a>{" "}
        <small>{t("welcome-watch-where")}</small>
      </p>
      {sitesAway.map(({ name, since_ms }) => (
        <p key={name} class="subtle">
          {t("shell-site-away", { site: name, time: formatDateTime(since_ms) })}
        </p>
      ))}
    </>
  );
}
