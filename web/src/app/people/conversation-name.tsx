// A conversation's name and picture. Direct conversations and groups are shown by the people in them.

import type { JSX } from "preact";
import { AuthorName } from "../components/author-name";
import { Avatar } from "../components/avatar";
import { type ConversationRef, peopleIn, titleParts } from "./names";
import { StatusEmoji } from "./status";
import { usePeople } from "./use-people";
import { t } from "../../i18n";

interface Props {
  conversation: ConversationRef;
}

export function ConversationName({ conversation }: Props): JSX.Element {
  const people = usePeople();
  if ("room" in conversation.id) {
    const parts = titleParts(conversation, (person) => people.profile(person));
    return <>{parts.map((part, at) => [at > 0 && ", ", <bdi key={at}>{part}</bdi>])}</>;
  }
  const person = { account: conversation.id.person, nick: conversation.name };
  const status = people.profile(person)?.status;
  return (
    <>
      <AuthorName author={person} />
      {person.account === people.me()?.account && ` ${t("people-you")}`}
      {status && " "}
      {status && <StatusEmoji {...status} />}
    </>
  );
}

/** Nothing for a room. */
export function ConversationAvatar({ conversation }: Props): JSX.Element | null {
  const [first, second] = peopleIn(conversation);
  if (first && second)
    return (
      <span class="avatar-stack">
        <Avatar {...first} size="small" />
        <Avatar {...second} size="small" />
      </span>
    );
  return first ? <Avatar {...first} size="small" hasPresence /> : null;
}
