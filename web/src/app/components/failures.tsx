// The actions that have failed. They appear in the topmost of the dialog, the page and the conversation.

import { createContext, type JSX } from "preact";
import { useContext, useLayoutEffect, useState } from "preact/hooks";

import { t } from "../../i18n";
import type { FailedAction } from "../../types";
import { NavigationContext } from "../navigation";
import { asSentence } from "../util/sentences";
import { Icon, IconButton } from "./icon";

export const FailuresContext = createContext<FailedAction[]>([]);

let dialogsWithFailures = 0;

/** A dialog sets `skipsEarlier`. It then leaves out those that were there when it appeared, and hides those below it. */
export function Failures({ skipsEarlier = false }: { skipsEarlier?: boolean }): JSX.Element[] {
  const failures = useContext(FailuresContext);
  const navigation = useContext(NavigationContext);
  const [lastSkipped] = useState(skipsEarlier ? (failures.at(-1)?.id ?? 0) : 0);
  const shown = failures.filter(({ id }) => id > lastSkipped);
  const hidesOthers = skipsEarlier && shown.length > 0;
  useLayoutEffect(() => {
    if (!hidesOthers) return undefined;
    const count = (change: number): void => {
      dialogsWithFailures += change;
      document.body.toggleAttribute("data-dialog-failure", dialogsWithFailures > 0);
    };
    count(1);
    return () => count(-1);
  }, [hidesOthers]);
  return shown.map(({ id, title, reason, can_retry: canRetry, conversation }) => (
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
