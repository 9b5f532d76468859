// Banners above the timeline: connection problems, and a one-time offer to enable notifications.

import type { ConnectionState, SiteAway } from "../../types";
import { askToNotify } from "../notifications";
import type { ChatSession } from "../chat-session";
import { localSettings } from "../local-settings";
import { syncPush } from "../push";
import { needsHomeScreen } from "../util/home-screen";
import { formatDateTime, formatDuration } from "../util/time-format";

/** How long an outage lasts before the banner appears. Most failovers are faster. */
const BANNER_DELAY_MS = 2000;

export function ConnectionBanner({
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
          {connectionState.closed ? (
            <>
              Disconnected: <bdi>{connectionState.closed}</bdi>
            </>
          ) : (
            "You disconnected."
          )}
        </p>
        <button class="primary" onClick={() => location.reload()}>
          Reconnect
        </button>
      </div>
    );
  }
  const { errors } = connectionState.connecting;
  if (navigator.onLine && sinceMs < BANNER_DELAY_MS) return null;
  return (
    <div class="banner offline" role="status">
      <details>
        <summary>You're offline. Changes will be sent later.</summary>
        {/* Screen readers should not announce every tick. */}
        <div aria-live="off">
          <small>Reconnecting… No server has responded for {formatDuration(sinceMs)}.</small>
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
export function SitesNote({ away }: { away: SiteAway[] }) {
  if (away.length === 0) return null;
  const sites = away.map(({ name, since_ms }) => `${name} since ${formatDateTime(since_ms)}`);
  return (
    <div class="banner" role="status">
      <small>No connection to {sites.join(", or to ")}. Messages will be exchanged when it returns.</small>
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
export function NotificationBanner({ session, explain, onDone }: NotificationBannerProps) {
  const enable = async () => {
    await askToNotify().finally(onDone);
    await syncPush(session);
  };
  return (
    <div class="banner" role="status">
      {needsHomeScreen() ? (
        <>
          <p>To get notifications, add chatty to your Home Screen.</p>
          <button class="primary" onClick={explain}>
            Show me how
          </button>
        </>
      ) : (
        <>
          <p>Do you want notifications for mentions and direct messages?</p>
          <button class="primary" onClick={() => void enable()}>
            Enable notifications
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
        No thanks
      </button>
    </div>
  );
}
