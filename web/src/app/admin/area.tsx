// The administration area: its navigation, and the page that the address names.

import type { FunctionComponent, JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { t } from "../../i18n";
import { Icon, type IconName } from "../components/icon";
import { Invitations } from "../dialogs/invite";
import { useNavigation } from "../navigation";
import { UserGroups } from "../people/user-groups";
import type { AdminPage } from "../routing/route";
import { AppsPage } from "./apps";
import { AuditPage } from "./audit";
import type { PageProps } from "./parts";
import { PeoplePage } from "./people";
import { RoomsPage } from "./rooms";
import { ServersPage } from "./servers";
import { SettingsPage } from "./settings";

interface Section {
  /** The navigation leads to the first. */
  pages: [AdminPage, ...AdminPage[]];
  icon: IconName;
  title: string;
  Content: FunctionComponent<PageProps>;
}

const SECTIONS: [Section, ...Section[]] = [
  { pages: ["admin", "imported"], icon: "people", title: "shell-people", Content: PeoplePage },
  { pages: ["groups"], icon: "add_person", title: "groups-title", Content: UserGroups },
  { pages: ["invitations"], icon: "link", title: "admin-invitations", Content: InvitationsPage },
  { pages: ["rooms", "default_rooms"], icon: "hash", title: "shell-rooms", Content: RoomsPage },
  { pages: ["apps"], icon: "code", title: "apps-admin-title", Content: AppsPage },
  { pages: ["settings"], icon: "settings", title: "admin-settings", Content: SettingsPage },
  { pages: ["servers"], icon: "server", title: "admin-servers", Content: ServersPage },
  { pages: ["audit"], icon: "clock", title: "admin-audit", Content: AuditPage },
];

export function AdminArea(props: PageProps): JSX.Element {
  const { openDialog } = useNavigation();
  const { chat, connection, problems } = props.snapshot;
  const current = SECTIONS.find(({ pages }) => pages.includes(props.page)) ?? SECTIONS[0];
  const nav = useRef<HTMLElement>(null);
  // The control that led here may be gone. On a phone, this also scrolls to the top.
  useLayoutEffect(() => nav.current?.querySelector<HTMLElement>("[aria-current]")?.focus(), [current]);
  return (
    <>
      <nav ref={nav} aria-label={t("admin-title")}>
        <p>
          <b>{t("admin-title")}</b>
          <small>
            <bdi>{chat.name}</bdi>
          </small>
        </p>
        {SECTIONS.map(({ pages: [kind], icon, title }) => (
          <button
            key={kind}
            aria-current={title === current.title ? "page" : undefined}
            onClick={() => openDialog({ kind })}
          >
            <Icon name={icon} />
            <span>{t(title)}</span>
            {kind === "servers" && problems.length > 0 && <b class="mention-count">{problems.length}</b>}
          </button>
        ))}
      </nav>
      <div class="admin-main">
        <h2 id="admin-heading">{t(current.title)}</h2>
        {connection !== "connected" && (
          <p class="banner warning" role="status">
            {t("admin-offline")}
          </p>
        )}
        <section key={current.title} class="admin-page" aria-labelledby="admin-heading" tabIndex={0}>
          <current.Content {...props} />
        </section>
      </div>
    </>
  );
}

function InvitationsPage({ session, snapshot }: PageProps): JSX.Element {
  return (
    <div class="invite">
      <p class="subtle">{t("admin-invitations-hint")}</p>
      <Invitations {...{ session, snapshot }} toRoom={false} />
    </div>
  );
}
