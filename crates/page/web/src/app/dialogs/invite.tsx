// The "Invite people" dialog: creates a link, and lists and revokes the active invitations.

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { AccountAction, InvitationSummary, Snapshot } from "../../types";
import { ConfirmButton } from "../components/confirm";
import { webLinkOf } from "../util/links";
import { Field, RequestForm } from "../components/request-form";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";
import { formatDay } from "../util/time-format";

/** The most invitations that are drawn at once. */
const SHOWN_MAX = 100;
/** The servers' limit for one invitation. */
const PEOPLE_MAX = 10_000;

interface Props {
  session: ChatSession;
  snapshot: Snapshot;
  /** Whether the link leads to the active room by default. */
  toRoom: boolean;
  onClose: () => void;
}

export function InviteDialog({ session, snapshot, toRoom, onClose }: Props) {
  const { chat, active } = snapshot;
  const [isCreated, setCreated] = useState(false);
  const [isRoomChosen, setRoomChosen] = useState(toRoom);
  const [people, setPeople] = useState("5");
  useEffect(() => session.act({ account: "load_invitations" }), [session]);
  const { links, created_invitation: created, invitations } = session.accountState();
  const moderated =
    active && "room" in active.id && active.role !== "member"
      ? { id: active.id.room, name: active.name }
      : null;
  const room = isRoomChosen || !chat.can_invite ? moderated : null;
  const link = isCreated ? webLinkOf(links) : undefined;
  const submit = (): AccountAction => ({ invite: [room?.id ?? null, Number(people)] });

  return (
    <Dialog name="Invite people" variant="centered invite" onClose={onClose}>
      <h2>Invite people</h2>
      {!chat.can_invite && !session.allowsGuests() && (
        <p>
          Only the owner and people chosen by the owner can invite newcomers.
          {room && " Your link works for people who already have an account."}
        </p>
      )}
      {link ? (
        <>
          <p>
            This link works for {count(Number(people))} and expires in a week.
            {room && (
              <>
                {" "}
                It adds them to <bdi>{room.name}</bdi>.
              </>
            )}{" "}
            Copy it now: it can't be shown again.
          </p>
          <CopyLink link={link} />
          <button class="link" onClick={() => setCreated(false)}>
            Create another link
          </button>
        </>
      ) : chat.can_invite || room ? (
        <RequestForm
          session={session}
          submitLabel="Create link"
          request={submit}
          onDone={() => setCreated(true)}
        >
          <label>
            <small>Number of people</small>
            <input
              type="number"
              required
              min={1}
              max={PEOPLE_MAX}
              value={people}
              onInput={(event) => setPeople(event.currentTarget.value)}
            />
          </label>
          {moderated && (
            <label class="check">
              <input
                type="checkbox"
                checked={room !== null}
                disabled={!chat.can_invite}
                onChange={(event) => setRoomChosen(event.currentTarget.checked)}
              />
              <span>
                Add them to <bdi>{moderated.name}</bdi>
              </span>
            </label>
          )}
        </RequestForm>
      ) : (
        session.allowsGuests() && (
          <>
            <p>Anyone who opens this link can join.</p>
            <CopyLink link={`${location.origin}/`} />
          </>
        )
      )}
      <ActiveInvitations
        session={session}
        invitations={invitations}
        now={snapshot.clock_ms}
        createdId={link && created?.id}
        onRevoked={(id) => (id === null || id === created?.id) && setCreated(false)}
      />
    </Dialog>
  );
}

const count = (people: number) => (people === 1 ? "1 person" : `${String(people)} people`);

interface CopyProps {
  link: string;
  label?: string;
  /** What the button calls it. */
  noun?: string;
  /** Whether it is selected when it appears. */
  isSelected?: boolean;
}

export function CopyLink({ link, label = "Invitation link", noun = "link", isSelected = true }: CopyProps) {
  const [isCopied, setCopied] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (isSelected) field.current?.select();
  }, []);
  const copy = () =>
    navigator.clipboard.writeText(link).then(
      () => setCopied(true),
      // Without permission to use the clipboard, the user can still copy the selected text.
      () => field.current?.select(),
    );
  return (
    <div class="copy">
      <input
        aria-label={label}
        value={link}
        readOnly
        ref={field}
        onFocus={(event) => event.currentTarget.select()}
      />
      <button class="primary" aria-live="polite" onClick={() => void copy()}>
        {isCopied ? "Copied" : `Copy ${noun}`}
      </button>
    </div>
  );
}

interface ListProps {
  session: ChatSession;
  invitations: InvitationSummary[];
  now: number;
  /** The ID of the link that the dialog shows. */
  createdId: string | undefined;
  /** Called with the ID that is being revoked, or with null if that may be any. */
  onRevoked: (id: string | null) => void;
}

function ActiveInvitations({ session, invitations, now, createdId, onRevoked }: ListProps) {
  const [pasted, setPasted] = useState("");
  const [isRevoking, setRevoking] = useState(false);
  const status = isRevoking ? session.accountState().status : "idle";
  useEffect(() => {
    if (status === "done") setRevoking(false);
  }, [status]);
  const revoke = (id: string | null) => {
    setRevoking(true);
    session.act({ account: id === null ? "revoke_all_invitations" : { revoke_invitation: id } });
    onRevoked(id);
  };
  if (invitations.length === 0) return null;
  return (
    <section aria-labelledby="active-invitations">
      <h3 id="active-invitations">Active invitations</h3>
      <ul>
        {invitations.slice(0, SHOWN_MAX).map((invitation) => (
          <li key={invitation.id}>
            <div>
              <span>
                From <bdi>{invitation.creator}</bdi>
                {invitation.has_room && (
                  <>
                    {" "}
                    to <bdi>{invitation.room ?? "a private room"}</bdi>
                  </>
                )}
                {invitation.id === createdId && " (the link above)"}
              </span>
              <small>
                {invitation.used} of {invitation.people} used · expires{" "}
                {formatDay(invitation.expires_ms, now)}
              </small>
            </div>
            <ConfirmButton
              label="Revoke"
              title="Revoke this invitation?"
              action="Revoke invitation"
              onConfirm={() => revoke(invitation.id)}
            >
              Its link stops working permanently. People who have already joined stay.
            </ConfirmButton>
          </li>
        ))}
      </ul>
      {invitations.length > SHOWN_MAX && <p>And {invitations.length - SHOWN_MAX} more.</p>}
      {typeof status === "object" && (
        <p class="warning" role="alert">
          {status.failed}
        </p>
      )}
      <details>
        <summary>More ways to revoke</summary>
        <RequestForm
          session={session}
          submitLabel="Revoke pasted link"
          request={() => (pasted.trim() ? { revoke_invitation: pasted } : null)}
          onDone={() => {
            setPasted("");
            onRevoked(null);
          }}
        >
          <Field name="Paste a link" value={pasted} set={setPasted} />
        </RequestForm>
        <ConfirmButton title="Revoke all invitations?" action="Revoke all" onConfirm={() => revoke(null)}>
          Every link in this list stops working permanently. People who have already joined stay.
        </ConfirmButton>
      </details>
    </section>
  );
}
