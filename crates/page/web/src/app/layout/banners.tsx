// Banners above the timeline: connection problems, and a one-time offer to enable notifications.

import type { ConnectionState } from "../../types";
import { askToNotify } from "../notifications";
import { localSettings } from "../local-settings";
import { formatDuration } from "../util/time-format";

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
      <div class="notice" role="alert">
        <p>
          {connectionState.closed ? (
            <>
              Disconnected: <bdi>{connectionState.closed}</bdi>
            </>
          ) : (
            "You disconnected."
          )}
        </p>
        <button class="strong" onClick={() => location.reload()}>
          Reconnect
        </button>
      </div>
    );
  }
  const { errors: reason } = connectionState.connecting;
  if (sinceMs < BANNER_DELAY_MS) return null;
  return (
    <div class="notice warm" role="status">
      <div>
        {/* Screen readers should not announce every tick. */}
        <p>
          Reconnecting… No server has responded for <span aria-live="off">{formatDuration(sinceMs)}</span>.
          Your messages will be sent once you are connected.
        </p>
        {reason.map((reason) => (
          <small key={reason}>
            <bdi>{reason}</bdi>
          </small>
        ))}
      </div>
    </div>
  );
}

/** Shown after the first mention or direct message, when its purpose is clear. */
export function NotificationBanner({ onDone }: { onDone: () => void }) {
  return (
    <div class="notice" role="status">
      <p>Do you want notifications for mentions and direct messages?</p>
      <button class="strong" onClick={() => void askToNotify().finally(onDone)}>
        Enable notifications
      </button>
      <button
        class="quiet"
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
