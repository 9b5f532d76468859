// Renders the dialog that is currently open. Only one is open at a time.

import type { ComponentChildren } from "preact";
import type { Action, Snapshot } from "../../types";
import { AccountDialog, type PasswordIntent } from "./account";
import { UserCard, RoomCard } from "./user-and-room-cards";
import { QuickSwitcher } from "./quick-switcher";
import { ProfileMenu } from "./profile-menu";
import { BrowseRoomsDialog } from "./browse-rooms";
import { ChatNameDialog } from "./chat-name";
import { HomeScreenDialog } from "./home-screen";
import { InviteDialog } from "./invite";
import { NewGroupDialog } from "./new-group";
import { ShortcutsDialog } from "./shortcuts-help";
import { AdminDialog } from "../settings/admin";
import { TokensDialog, WebhooksDialog } from "../settings/credentials";
import { RestrictionsDialog } from "../settings/restrictions";
import { Dialog } from "../components/dialog";
import type { MessageActions, MessageDialog } from "../messages/message-actions";
import { MessageDialogs } from "../messages/message-dialogs";
import type { ChatSession } from "../chat-session";

export type DialogState =
  | "jump"
  | "keys"
  | "group"
  | "owner"
  | "tokens"
  | "chat_name"
  /** Those of the active room. */
  | "restrictions"
  | "home_screen"
  /** `invite` preselects the active room; `invite_all` doesn't. */
  | "invite"
  | "invite_all"
  /** The sidebar and the member list as drawers, on narrow screens. */
  | "list"
  | "members"
  /** The list of conversations, reached by Back. */
  | "home"
  /** `name` is proposed for a new room. */
  | { what: "browse"; name: string }
  | { what: "webhooks"; room: string; name: string }
  | { what: "account"; intent?: PasswordIntent }
  | { what: "me"; beside: DOMRect }
  | { what: "room"; beside: DOMRect }
  | { what: "person"; beside: DOMRect; account: string; nick: string }
  | MessageDialog;

interface Props {
  open: DialogState;
  snapshot: Snapshot;
  session: ChatSession;
  /** Logs out and deletes the account's data from this browser. */
  leave: () => void;
  list: ComponentChildren;
  memberList: ComponentChildren;
  act: (act: Action) => void;
  /** Closes the dialog and performs an action that switches conversations. */
  go: (act: Action) => void;
  messageActions: MessageActions;
  command: (text: string) => void;
  setOpen: (open: DialogState | null) => void;
}

export function ActiveDialog(props: Props) {
  const { open, snapshot, session, leave, list, memberList, act, go, command, setOpen } = props;
  const { active: conversation, me, clock_ms: now } = snapshot;
  const onClose = () => setOpen(null);
  const joined = snapshot.conversations;
  if (open === "jump") {
    const create = (name: string) => setOpen({ what: "browse", name });
    return <QuickSwitcher {...{ session, create, onClose }} list={joined} act={go} />;
  }
  if (typeof open === "object" && open.what === "browse")
    return (
      <BrowseRoomsDialog
        {...{ session, joined, go, onClose }}
        name={open.name}
        startGroup={() => setOpen("group")}
      />
    );
  if (open === "keys") return <ShortcutsDialog onClose={onClose} />;
  if (open === "home_screen")
    return <HomeScreenDialog {...{ session, onClose }} setPassword={() => setOpen({ what: "account" })} />;
  if (open === "group") return <NewGroupDialog {...{ snapshot, command, onClose }} />;
  if (open === "owner")
    return <AdminDialog {...{ session, now, onClose }} invite={() => setOpen("invite_all")} />;
  if (open === "tokens") return <TokensDialog {...{ session, now, onClose }} />;
  if (typeof open === "object" && open.what === "webhooks")
    return <WebhooksDialog {...{ session, now, onClose }} room={open.room} name={open.name} />;
  if (open === "invite" || open === "invite_all")
    return <InviteDialog {...{ session, snapshot, onClose }} toRoom={open === "invite"} />;
  if (open === "chat_name") return <ChatNameDialog {...{ session, onClose }} name={snapshot.chat.name} />;
  if (open === "list" || open === "home") {
    return (
      <Dialog name="Conversations" variant="drawer" isHome={open === "home"} onClose={onClose}>
        {list}
      </Dialog>
    );
  }
  if (!conversation) return null;
  if (open === "members") {
    return (
      <Dialog name={`Members of ${conversation.name}`} variant="drawer right" onClose={onClose}>
        {memberList}
      </Dialog>
    );
  }
  if (open === "restrictions") {
    const { id, name, role } = conversation;
    if (!("room" in id)) return null;
    return (
      <RestrictionsDialog {...{ session, name, onClose }} room={id.room} isModerator={role !== "member"} />
    );
  }
  if ("entry" in open)
    return <MessageDialogs {...{ open, conversation, session, onClose }} actions={props.messageActions} />;
  if (open.what === "account")
    return (
      <AccountDialog
        {...{ session, me, now, leave, onClose }}
        intent={open.intent}
        openTokens={() => setOpen("tokens")}
      />
    );
  const { people } = conversation.members;
  const mine = people.find((person) => person.nick === me);
  const card = { beside: open.beside, onClose, command };
  const isMe = open.what === "person" && (mine ? mine.account === open.account : open.nick === me);
  if (open.what === "me" || isMe) {
    return (
      <ProfileMenu
        {...card}
        session={session}
        push={snapshot.push}
        me={me}
        isAway={mine !== undefined && mine.presence !== "online"}
        open={setOpen}
      />
    );
  }
  // In a direct conversation, the other user's card is the conversation's card.
  if (open.what === "room" || "person" in conversation.id) {
    const isMuted = snapshot.conversations.some((entry) => entry.is_active && entry.is_muted);
    const mute = () => {
      onClose();
      act(isMuted ? { unmute: conversation.id } : { mute: conversation.id });
    };
    return (
      <RoomCard
        {...card}
        conversation={conversation}
        rules={conversation.rules}
        isMuted={isMuted}
        mute={mute}
        leave={() => go({ leave: conversation.id })}
        invite={() => setOpen("invite")}
        openRestrictions={() => setOpen("restrictions")}
        openWebhooks={() => {
          if ("room" in conversation.id)
            setOpen({ what: "webhooks", room: conversation.id.room, name: conversation.name });
        }}
      />
    );
  }
  const { account } = open;
  const person = people.find((person) => person.account === account);
  return (
    <UserCard
      {...card}
      session={session}
      account={account}
      nick={person?.nick ?? open.nick}
      person={person}
      room={conversation.id.room}
      role={conversation.role}
      now={now}
      // Use the account, because the nickname may belong to someone else by now.
      write={() => go({ open: { person: account } })}
    />
  );
}
