// The dialog that starts a conversation with one person, or a group with several.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { GROUP_MAX } from "../../limits";
import type { Action, Profile } from "../../types";
import { Dialog } from "../components/dialog";
import type { ConversationRef } from "./names";
import { PeoplePicker } from "./people-picker";
import { usePeople } from "./use-people";

interface Props {
  conversations: ConversationRef[];
  /** False for an external member, who can't start a group. Choosing someone then opens their conversation. */
  allowsGroups: boolean;
  /** Whom to start with. */
  people: Profile[];
  /** Closes the dialog and performs an action that switches conversations. */
  go: (action: Action) => void;
  onClose: () => void;
}

export function NewMessageDialog({ conversations, allowsGroups, people, go, onClose }: Props): JSX.Element {
  const [chosen, setChosen] = useState(people);
  const me = usePeople().me();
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
    else go(existing ? { open: existing.id } : { request: { open_group: chosen.map(({ nick }) => nick) } });
  };
  return (
    <Dialog name={t("people-new-message")} variant="centered" onClose={onClose}>
      <h2>{t("people-new-message")}</h2>
      <form onSubmit={start}>
        <PeoplePicker
          label={t("people-new-message-to")}
          chosen={chosen}
          onChange={allowsGroups ? setChosen : ([one]) => one && go({ open: { person: one.account } })}
          max={GROUP_MAX}
        />
        <button class="primary" aria-disabled={chosen.length === 0}>
          {t("people-new-message-start")}
        </button>
        {people.length > 0 && <p>{t("people-new-message-separate")}</p>}
      </form>
      {me && chosen.length === 0 && (
        <button class="link" onClick={() => go({ open: { person: me.account } })}>
          {t("people-notes-to-self")}
        </button>
      )}
    </Dialog>
  );
}
