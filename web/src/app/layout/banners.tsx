// Banners above the timeline: connection problems, reminders, and a one-time offer to enable notifications.

import { t, tx } from "../../i18n";
import type { ConnectionState, SiteAway, Snapshot } from "../../types";
import { PasswordReminder } from "../auth/password-reminder";
import { PendingName } from "../auth/pending-name";
import { Renewal } from "../auth/renewal";
import { CutOffNotice } from "../components/cut-off";
import { UrgentBanner } from "../messages/urgency";
import { NtfyBanner } from "../paging/ntfy";
import { useNavigation } from "../navigation";
import type { useNotifications } from "../use-notifications";
import { HealthBanner } from "./health-banner";
import { ReloadOffer } from "./reload-offer";
import { openNotification, openingOf, routeOf } from "../notifications";
import type { ChatSession } from "../chat-session";
import { localSettings } from "../local-settings";
import { enablePush, syncPush } from "../push";
import { usePushProblem } from "../use-push-problem";
import { needsHomeScreen } from "../platform/device";
import { formatDateTime, formatDuration } from "../util/time-format";

/** How long an outage lasts before the banner appears. Most failovers are faster. */
const BANNER_DELAY_MS = 2000;

interface Props {
  snapshot: Snapshot;
  notifications: ReturnType<typeof useNotifications>;
}

/** What the user must know. `outageMs` is how long the session has been disconnected. */
export function Banners({ snapshot, notifications, outageMs }: Props & { outageMs: number }) {
  const { go } = useNavigation();
  const { alert, hideAlert, urgent, moreUrgent, hideUrgent } = notifications;
  return (
    <>
      <ConnectionBanner connectionState={snapshot.connection} sinceMs={outageMs} />
      <CutOffNotice />
      <SitesNote away={snapshot.sites_away} />
      <HealthBanner problems={snapshot.problems} />
      <NtfyBanner paging={snapshot.paging} />
      <div class="message-alert" aria-live="polite">
        {alert && (
          <button
            onClick={() => {
              hideAlert();
              openNotification(alert, go);
            }}
          >
            {routeOf(alert) ? alert.text : tx("shell-new-message-from", { name: <bdi>{alert.author}</bdi> })}
          </button>
        )}
      </div>
      {urgent && (
        <UrgentBanner
          message={urgent}
          more={moreUrgent}
          open={() => go(openingOf(urgent))}
          dismiss={hideUrgent}
        />
      )}
    </>
  );
}

/** What the user could set up. The style sheet shows one at a time. */
export function Offers({
  session,
  snapshot,
  notifications,
  redraw,
}: Props & { session: ChatSession; redraw: () => void }) {
  const { openDialog } = useNavigation();
  const { connection } = snapshot;
  const isPushLost = usePushProblem() === "lost";
  const isClosed = connection !== "connected" && "closed" in connection;
  return (
    <div class="offers">
      {snapshot.renewal && <Renewal session={session} renewal={snapshot.renewal} />}
      {isPushLost && <LostPushBanner session={session} />}
      <ReloadOffer session={session} isConnected={connection === "connected"} />
      <PendingName isConnected={connection === "connected"} />
      {snapshot.offers_password && !isClosed && (
        <PasswordReminder isOwner={snapshot.chat.is_owner} onAccept={() => openDialog({ kind: "account" })} />
      )}
      {notifications.hasOffer && !isPushLost && (
        <NotificationBanner
          session={session}
          explain={() => openDialog({ kind: "home_screen" })}
          onDone={redraw}
        />
      )}
    </div>
  );
}

function ConnectionBanner({
  connectionState,
  sinceMs,
}: {
  connectionState: ConnectionState;
  sinceMs: number;
}) {
  if (connectionState === "connected") return null;
  if ("closed" in connectionState) {
    return (
      <div class="banner" role="alert">
        <p>
          {connectionState.closed
            ? t("shell-disconnected-because", { reason: connectionState.closed })
            : t("shell-disconnected")}
        </p>
        <button class="primary" onClick={() => location.reload()}>
          {t("shell-reconnect")}
        </button>
      </div>
    );
  }
  const { errors } = connectionState.connecting;
  if (navigator.onLine && sinceMs < BANNER_DELAY_MS) return null;
  return (
    <div class="banner offline" role="status">
      <details>
        <summary>{navigator.onLine ? t("shell-no-server") : t("shell-offline")}</summary>
        {/* Screen readers should not announce every tick. */}
        <div aria-live="off">
          <small>{t("shell-reconnecting", { duration: formatDuration(sinceMs) })}</small>
          {errors.map((error) => (
            <small key={error}>
              <bdi>{error}</bdi>
            </small>
          ))}
        </div>
      </details>
    </div>
  );
}

/** Being away is normal for a site, so this is not a warning. */
function SitesNote({ away }: { away: SiteAway[] }) {
  if (away.length === 0) return null;
  return (
    <div class="banner" role="status">
      <div>
        {away.map(({ name, since_ms }) => (
          <small key={name}>{t("shell-site-away", { site: name, time: formatDateTime(since_ms) })}</small>
        ))}
      </div>
    </div>
  );
}

/** The user would otherwise go on relying on notifications that no longer arrive. */
function LostPushBanner({ session }: { session: ChatSession }) {
  const decline = () => {
    localSettings.hasDisabledNotifications = true;
    void syncPush(session);
  };
  return (
    <div class="banner" role="status">
      <p>{t("shell-notify-lost")}</p>
      <button class="primary" onClick={() => void enablePush(session)}>
        {t("shell-notify-again")}
      </button>
      <button class="subtle" onClick={decline}>
        {t("shell-no-thanks")}
      </button>
    </div>
  );
}

interface NotificationBannerProps {
  session: ChatSession;
  /** Shows how to add the app to the Home Screen. */
  explain: () => void;
  onDone: () => void;
}

/** Shown when its purpose is clear, such as after the first mention or direct message. */
function NotificationBanner({ session, explain, onDone }: NotificationBannerProps) {
  const enable = async () => {
    const enabling = enablePush(session);
    // The offer has been answered, although the browser may still be asking.
    onDone();
    await enabling.finally(onDone);
  };
  return (
    <div class="banner" role="status">
      {needsHomeScreen() ? (
        <>
          <p>{t("shell-notify-home-screen")}</p>
          <button class="primary" onClick={explain}>
            {t("shell-notify-how")}
          </button>
        </>
      ) : (
        <>
          <p>{t("shell-notify-offer")}</p>
          <button class="primary" onClick={() => void enable()}>
            {t("shell-notify-enable")}
          </button>
        </>
      )}
      <button
        class="subtle"
        onClick={() => {
          localSettings.wasAskedToNotify = true;
          onDone();
        }}
      >
        {t("shell-no-thanks")}
      </button>
    </div>
  );
}
