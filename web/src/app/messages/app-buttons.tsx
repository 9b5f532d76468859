// The buttons of an app's message, and the note on a reply that only this user sees.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Action, AppButton, AppEntry, EntryId } from "../../types";
import { Confirm } from "../components/confirm";

interface Props {
  app: AppEntry;
  /** Whether its blocks are drawn, which include its buttons. */
  hasBlocks: boolean;
  entry: EntryId;
  tabIndex: number;
  act: (action: Action) => void;
}

export function AppButtons({ app, hasBlocks, entry, tabIndex, act }: Props): JSX.Element | null {
  // It keeps the button as it was clicked, so that a change meanwhile is noticed.
  const [asking, setAsking] = useState<AppButton | null>(null);
  if (hasBlocks && !app.is_private) return null;
  return (
    <div class="app-buttons">
      {(hasBlocks ? [] : app.buttons).map((button) => (
        <button
          key={button.click.index}
          class={button.is_dangerous ? "primary danger" : button.is_primary ? "primary" : "secondary"}
          tabIndex={tabIndex}
          onClick={() => (button.question ? setAsking(button) : act({ apps: { click: button.click } }))}
        >
          <bdi>{button.label}</bdi>
        </button>
      ))}
      {app.is_private && (
        <small>
          {t("apps-private")}{" "}
          <button class="link" tabIndex={tabIndex} onClick={() => act({ apps: { dismiss: entry } })}>
            {t("apps-dismiss")}
          </button>
        </small>
      )}
      {asking && (
        <Confirm
          title={asking.label}
          action={asking.label}
          onConfirm={() => act({ apps: { click_confirmed: asking.click } })}
          onClose={() => setAsking(null)}
        >
          {asking.question}
        </Confirm>
      )}
    </div>
  );
}
