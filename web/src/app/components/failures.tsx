// The actions that have failed. They appear in the topmost of the dialog, the page and the conversation.

import { createContext, type JSX } from "preact";
import { useContext, useState } from "preact/hooks";

import { t } from "../../i18n";
import type { FailedAction } from "../../types";
import { NavigationContext } from "../navigation";
import { asSentence } from "../util/sentences";
import { Icon, IconButton } from "./icon";

export const FailuresContext = createContext<FailedAction[]>([]);

/** With `skipsEarlier`, it leaves out those that were there when it appeared. */
export function Failures({ skipsEarlier = false }: { skipsEarlier?: boolean }): JSX.Element[] {
  const failures = useContext(FailuresContext);
  const navigation = useContext(NavigationContext);
  const [lastSkipped] = useState(skipsEarlier ? (failures.at(-1)?.id ?? 0) : 0);
  return failures
    .filter(({ id }) => id > lastSkipped)
    .map(({ id, title, reason, can_retry: canRetry, conversation }) => (
      <div key={id} class="failure" role="alert">
        <Icon name="urgent" />
        <p>
          <b>{title}</b> {asSentence(reason)}
        </p>
        {canRetry && (
          <button type="button" class="secondary" onClick={() => navigation?.act({ prompt: { retry: id } })}>
            {t("failed-retry")}
          </button>
        )}
        {conversation && (
          <button type="button" class="secondary" onClick={() => navigation?.go({ open: conversation })}>
            {t("failed-show")}
          </button>
        )}
        <IconButton
          icon="close"
          label={t("timeline-dismiss")}
          onClick={() => navigation?.act({ prompt: { dismiss: id } })}
        />
      </div>
    ));
}
