// Parts of popover cards and menus.

import type { ComponentChildren } from "preact";
import type { Request } from "../../types";

export interface CardProps {
  beside: DOMRect;
  onClose: () => void;
  /** Sends a request. Its result appears in the timeline. */
  send: (request: Request) => void;
}

/** Makes click handlers that close the card and send a request. */
export const closeAndSend =
  (close: () => void, send: (request: Request) => void) => (request: Request) => () => {
    close();
    send(request);
  };

/** A collapsed section for rarely used actions. */
export function More({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <details>
      <summary>{name}</summary>
      <div class="menu">{children}</div>
    </details>
  );
}

/** An on/off switch. */
export function Switch({
  name,
  isOn,
  isOff = false,
  toggle,
}: {
  name: string;
  isOn: boolean;
  isOff?: boolean;
  toggle: () => void;
}) {
  return (
    <button type="button" role="switch" aria-checked={isOn} disabled={isOff} onClick={toggle}>
      {name}
      <i aria-hidden="true" />
    </button>
  );
}
