// The dialog that starts a conversation with one person, or a group with several.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Action, Profile } from "../../types";
import { Dialog } from "../components/dialog";
import type { ConversationRef } from "./names";
import { PeoplePicker } from "./people-picker";

/** The most people with whom the servers start a group. */
const GROUP_MAX = 30;

interface Props {
  conversations: ConversationRef[];
  /** Closes the dialog and performs an action that switches conversations. */
  go: (action: Action) => void;
  onClose: () => void;
}

export function NewMessageDialog({ conversations, go, onClose }: Props): JSX.Element {
  const [chosen, setChosen] = useState<Profile[]>([]);
  const start = (event: Event): void => {
    event.preventDefault();
    const [first] = chosen;
    const existing = conversations.find(
      ({ group }) =>
        group?.length === chosen.length &&
        chosen.every(({ account }) => group.some((one) => one.account === account)),
    );
    if (!first) return;
    if (chosen.length === 1) go({ open: { person: first.account } });
    else go(existing ? { open: existing.id } : { request: { create_group: chosen.map(({ nick }) => nick) } });
  };
  return (
    <Dialog name={t("people-new-message")} variant="centered" onClose={onClose}>
      <h2>{t("people-new-message")}</h2>
      <form onSubmit={start}>
        <PeoplePicker
          label={t("people-new-message-to")}
          chosen={chosen}
          onChange={setChosen}
          max={GROUP_MAX}
        />
        <button class="primary" aria-disabled={chosen.length === 0}>
          {t("people-new-message-start")}
        </button>
      </form>
    </Dialog>
  );
}
