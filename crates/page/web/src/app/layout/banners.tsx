// What a person must know now: that no server answers, that the session is over, and once whether he wants calls.

import type { ConnectionState } from "../../types";
import { askToNotify } from "../notifications";
import { own } from "../local-settings";
import { lasting } from "../util/time-format";

/** How long there is no server before a person is told. A fail-over mostly takes less. */
const PATIENCE_MS = 2000;

export function Trouble({ standing, sinceMs }: { standing: ConnectionState; sinceMs: number }) {
  if (standing === "connected") return null;
  if ("closed" in standing) {
    return (
      <div class="notice" role="alert">
        <p>
          {standing.closed ? (
            <>
              Disconnected: <bdi>{standing.closed}</bdi>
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
  const { errors: why } = standing.connecting;
  if (sinceMs < PATIENCE_MS) return null;
  return (
    <div class="notice warm" role="status">
      <div>
        {/* The seconds are not read out each time. */}
        <p>
          Reconnecting… No server has responded for <span aria-live="off">{lasting(sinceMs)}</span>. Your
          messages will be sent once you are connected.
        </p>
        {why.map((why) => (
          <small key={why}>
            <bdi>{why}</bdi>
          </small>
        ))}
      </div>
    </div>
  );
}

/** Shown after the first call, when it is clear what it is about. */
export function Offer({ onDone }: { onDone: () => void }) {
  return (
    <div class="notice" role="status">
      <p>Do you want notifications for mentions and direct messages?</p>
      <button class="strong" onClick={() => void askToNotify().finally(onDone)}>
        Enable notifications
      </button>
      <button
        class="quiet"
        onClick={() => {
          own.isAsked = true;
          onDone();
        }}
      >
        No thanks
      </button>
    </div>
  );
}
