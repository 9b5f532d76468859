// What a moderator can do about a member of the active room.

import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { t } from "../../i18n";
import type { Member, Request } from "../../types";
import type { ChatSession } from "../chat-session";
import { More } from "../components/card";
import { ConfirmButton } from "../components/confirm";
import { PagingWarning } from "../paging/warning";
import { usePeople } from "./use-people";

const DAY_MS = 86_400_000;

interface Props {
  session: ChatSession;
  /** The room's ID and name. */
  room: string;
  roomName: string;
  member: Member;
  canAppoint: boolean;
  /** Makes a handler that closes the profile and sends a request. Its result appears in the timeline. */
  handlerFor: (request: Request) => () => void;
}

export function Moderation({ session, room, roomName, member, canAppoint, handlerFor }: Props): JSX.Element {
  const { account, nick, role } = member;
  const name = usePeople().name(member);
  useEffect(() => session.act({ account: { load_read_only: { room, account } } }), [session, room, account]);
  const known = session.accountState().read_only;
  // `roomName` is the title that the user sees, which can differ from the name that a webhook has.
  const activeName = session.show({ count: 0, last: null }).active?.name;
  const pagingWarning = <PagingWarning nick={nick} room={activeName} />;
  return (
    <More name={t("people-moderate", { room: roomName })}>
      {canAppoint && (
        <button onClick={handlerFor({ set_moderator: [nick, role !== "moderator"] })}>
          {role === "moderator" ? t("people-remove-moderator") : t("people-make-moderator")}
        </button>
      )}
      {known?.room === room && known.account === account && (
        <button onClick={handlerFor({ set_read_only: [nick, !known.is_read_only] })}>
          {known.is_read_only ? t("people-allow-posting") : t("people-make-read-only")}
        </button>
      )}
      <hr />
      <ConfirmButton
        title={t("people-kick-question", { name })}
        action={t("people-kick")}
        onConfirm={handlerFor({ kick: { nick, reason: "" } })}
      >
        {t("people-kick-effect")}
        {pagingWarning}
      </ConfirmButton>
      <ConfirmButton
        title={t("people-ban-day-question", { name })}
        action={t("people-ban-day")}
        onConfirm={handlerFor({ ban: { nick, duration_ms: DAY_MS, reason: "" } })}
      >
        {t("people-ban-day-effect")}
        {pagingWarning}
      </ConfirmButton>
      <ConfirmButton
        title={t("people-ban-question", { name })}
        action={t("people-ban")}
        onConfirm={handlerFor({ ban: { nick, duration_ms: 0, reason: "" } })}
      >
        {t("people-ban-effect")}
        {pagingWarning}
      </ConfirmButton>
    </More>
  );
}
