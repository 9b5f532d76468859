// Puts full names into a notification. Its author is usually not on screen, so their profile may have to be fetched.

import { t } from "../../i18n";
import type { ChatNotification } from "../../types";
import { deepEqual } from "../util/deep-equal";
import { peopleIn, plainName, titleParts } from "./names";
import { store } from "./store";

/** How long a notification waits for a profile, before it makes do with the nickname. */
const WAIT_MS = 500;

export interface NamedNotification extends ChatNotification {
  /** Without a link to the message, the notification finds its room by this. */
  roomName?: string;
}

/** Calls `show` at once if the author is known. */
export function withFullNames(message: ChatNotification, show: (named: NamedNotification) => void): void {
  // The label of a bot or an imported user has a space, so it matches no nickname.
  const author = { nick: message.author };
  const listed = store.session?.show({ count: 0, last: null }).conversations ?? [];
  const conversation = listed.find(({ id }) => deepEqual(id, message.conversation));
  const finish = (): void => {
    clearTimeout(timer);
    stop();
    const parts = conversation && titleParts(conversation, (person) => store.profile(person));
    const profile = store.profile(author);
    const name = plainName(author, profile);
    show({
      ...message,
      name: parts?.join(", ") ?? message.name,
      author: profile?.is_external ? t("push-author-external", { name }) : name,
      roomName: conversation?.name ?? message.name,
    });
  };
  const onChange = (): void => {
    if (store.profile(author) || !store.state?.is_supported || author.nick.includes(" ")) finish();
  };
  const timer = setTimeout(finish, WAIT_MS);
  const people = [author, ...(conversation ? peopleIn(conversation) : [])];
  const stop = store.watch({ people, queries: [], onChange });
  onChange();
}
