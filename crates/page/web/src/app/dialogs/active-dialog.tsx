// What is open over the page: one thing at a time.

import type { ComponentChildren } from "preact";
import type { Action, Snapshot } from "../../types";
import { AccountSheet, type Wish } from "./account";
import { BrowseSheet } from "./browse-rooms";
import { PersonCard, RoomCard } from "./user-and-room-cards";
import { ChatNameSheet } from "./chat-name";
import { GroupSheet } from "./new-group";
import { InviteSheet } from "./invite";
import { Jump } from "./quick-switcher";
import { KeysSheet } from "./shortcuts-help";
import { MeCard } from "./profile-menu";
import { OwnerSheet } from "./admin";
import { Sheet } from "../components/dialog";
import type { Talk } from "../chat-session";

export type Open =
  | "jump"
  | "keys"
  | "group"
  | "owner"
  | "chat_name"
  /** Into the room in front, or into the cluster alone. */
  | "invite"
  | "invite_all"
  /** The lists, if there is no room for them beside the conversation. */
  | "list"
  | "crowd"
  /** The list of conversations, reached by Back. */
  | "home"
  /** `name` is proposed for a new room. */
  | { what: "browse"; name: string }
  | { what: "account"; wish?: Wish }
  | { what: "me"; beside: DOMRect }
  | { what: "room"; beside: DOMRect }
  | { what: "person"; beside: DOMRect; account: string; nick: string };

interface Props {
  open: Open;
  screen: Snapshot;
  talk: Talk;
  /** Forgets the account in this browser. */
  leave: () => void;
  list: ComponentChildren;
  crowd: ComponentChildren;
  act: (act: Action) => void;
  /** Does something that leads to another conversation. */
  go: (act: Action) => void;
  command: (text: string) => void;
  setOpen: (open: Open | null) => void;
}

export function Opened(props: Props) {
  const { open, screen, talk, leave, list, crowd, act, go, command, setOpen } = props;
  const { active: front, me, clock_ms: now } = screen;
  const onClose = () => setOpen(null);
  const joined = screen.conversations;
  if (open === "jump") {
    const create = (name: string) => setOpen({ what: "browse", name });
    return <Jump {...{ talk, create, onClose }} list={joined} act={go} />;
  }
  if (typeof open === "object" && open.what === "browse")
    return (
      <BrowseSheet {...{ talk, joined, go, onClose }} name={open.name} startGroup={() => setOpen("group")} />
    );
  if (open === "keys") return <KeysSheet onClose={onClose} />;
  if (open === "group") return <GroupSheet {...{ screen, command, onClose }} />;
  if (open === "owner")
    return <OwnerSheet {...{ talk, now, onClose }} invite={() => setOpen("invite_all")} />;
  if (open === "invite" || open === "invite_all")
    return <InviteSheet {...{ talk, screen, onClose }} toRoom={open === "invite"} />;
  if (open === "chat_name") return <ChatNameSheet {...{ talk, onClose }} name={screen.chat.name} />;
  if (open === "list" || open === "home") {
    return (
      <Sheet name="Conversations" look="drawer" isHome={open === "home"} onClose={onClose}>
        {list}
      </Sheet>
    );
  }
  if (!front) return null;
  if (open === "crowd") {
    return (
      <Sheet name={`Members of ${front.name}`} look="drawer right" onClose={onClose}>
        {crowd}
      </Sheet>
    );
  }
  if (open.what === "account")
    return <AccountSheet {...{ talk, me, now, leave, onClose }} wish={open.wish} />;
  const { people } = front.members;
  const mine = people.find((person) => person.nick === me);
  const card = { beside: open.beside, onClose, command };
  const isMe = open.what === "person" && (mine ? mine.account === open.account : open.nick === me);
  if (open.what === "me" || isMe) {
    return (
      <MeCard
        {...card}
        talk={talk}
        me={me}
        isAway={mine !== undefined && mine.presence !== "online"}
        open={setOpen}
      />
    );
  }
  // In a conversation of two, the card of the other one is that of the conversation.
  if (open.what === "room" || "person" in front.id) {
    const isMuted = screen.conversations.some((entry) => entry.is_active && entry.is_muted);
    const mute = () => {
      onClose();
      act(isMuted ? { unmute: front.id } : { mute: front.id });
    };
    return (
      <RoomCard
        {...card}
        front={front}
        rules={front.rules}
        isMuted={isMuted}
        mute={mute}
        leave={() => go({ leave: front.id })}
        invite={() => setOpen("invite")}
      />
    );
  }
  const { account } = open;
  const person = people.find((person) => person.account === account);
  return (
    <PersonCard
      {...card}
      talk={talk}
      account={account}
      nick={person?.nick ?? open.nick}
      person={person}
      room={front.id.room}
      rank={front.role}
      now={now}
      // By the account, since somebody else may have the name by now.
      write={() => go({ open: { person: account } })}
    />
  );
}
