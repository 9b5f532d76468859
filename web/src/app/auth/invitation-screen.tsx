// The screen that an invitation or the owner's link opens for a user who isn't logged in.

import { useEffect, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type { OfferedIdentity } from "../../types";
import { IdentityName } from "./claim-dialog";
import { SignInForm, type SignInProps } from "./sign-in-form";

/** The response of `/invitation.json`. */
export type Preview =
  | {
      status: "valid";
      chat: string | null;
      creator: string | null;
      creator_name?: string;
      room: string | null;
      admits_newcomers: boolean;
      /** Only for a personal invitation. */
      identity?: OfferedIdentity;
    }
  | { status: "expired" | "used_up" | "revoked" | "unknown" };

/** What is assumed until the server answers. Another server then checks the link when the user joins. */
const UNCHECKED: Preview = { status: "valid", chat: null, creator: null, room: null, admits_newcomers: true };
/** How long the form waits for the answer. */
const TIMEOUT_MS = 3000;

async function fetchPreview(secret: string): Promise<Preview> {
  try {
    const headers = { authorization: `Bearer ${secret}` };
    const response = await fetch("/invitation.json", { headers });
    return response.ok ? ((await response.json()) as Preview) : UNCHECKED;
  } catch {
    return UNCHECKED;
  }
}

interface Props extends SignInProps {
  link: { join: string } | { own: string };
  /** Whether newcomers need an invitation at this address. */
  isInviteOnly: boolean;
}

export function InvitationScreen({ link, isInviteOnly, ...form }: Props) {
  const isOwners = "own" in link;
  const secret = isOwners ? link.own : link.join;
  const [preview, setPreview] = useState<Preview>();
  const [wantsLogin, setWantsLogin] = useState(!!form.name && !form.fullName);
  useEffect(() => {
    void fetchPreview(secret).then(setPreview);
    const timer = setTimeout(() => setPreview((known) => known ?? UNCHECKED), TIMEOUT_MS);
    return () => clearTimeout(timer);
  }, [secret]);
  const valid = preview?.status === "valid" ? preview : undefined;
  const canJoin = valid !== undefined && (valid.admits_newcomers || !isInviteOnly);
  const isLogin = wantsLogin || (valid !== undefined && !canJoin);
  useEffect(() => {
    if (valid?.chat) document.title = valid.chat;
  }, [valid]);
  if (!preview) return <p class="waiting">{t("app-loading")}</p>;

  const identity = valid?.identity;
  const introduction = (
    <>
      <Introduction preview={preview} isOwners={isOwners} />
      {identity && <p>{tx("claim-for", { name: <IdentityName {...identity} /> })}</p>}
      {valid && !canJoin && <p>{identity ? t("claim-admitted") : t("login-members-only")}</p>}
    </>
  );
  return (
    <main class="login invitation">
      <SignInForm
        {...form}
        {...(identity && !form.name && { name: identity.nick, fullName: identity.full_name })}
        mode={isLogin ? "login" : canJoin ? "join" : "none"}
        joinLabel={isOwners ? t("login-become-the-owner") : t("login-join")}
        offerLogin={() => setWantsLogin(true)}
        introduction={introduction}
      >
        {(canJoin || !isLogin) && (
          <button type="button" class="secondary" onClick={() => setWantsLogin(!isLogin)}>
            {isLogin ? t("login-im-new-here") : t("login-existing-account")}
          </button>
        )}
        {valid && isLogin && <small>{t("login-no-password-hint")}</small>}
        {!valid && !isInviteOnly && (
          <button type="button" class="link" onClick={() => location.replace("#")}>
            {t("login-continue-without-this-link")}
          </button>
        )}
      </SignInForm>
    </main>
  );
}

const ENDED = {
  expired: { link: "login-link-expired", invitation: "login-invitation-expired" },
  used_up: { link: "login-link-used-up", invitation: "login-invitation-used-up" },
  revoked: { link: "login-link-revoked", invitation: "login-invitation-revoked" },
  unknown: { link: "login-link-unknown", invitation: "login-invitation-unknown" },
};

function Introduction({ preview, isOwners }: { preview: Preview; isOwners: boolean }) {
  if (preview.status !== "valid") {
    return (
      <>
        <h1>{t(ENDED[preview.status][isOwners ? "link" : "invitation"])}</h1>
        <p>
          {preview.status === "unknown" && t("login-check-link")}{" "}
          {isOwners
            ? tx("login-new-owner-link", { command: <code>chatty-server owner</code> })
            : t("login-ask-sender")}
        </p>
      </>
    );
  }
  const { chat, creator, room } = preview;
  return (
    <>
      <h1>
        <bdi>{chat ?? (isOwners ? t("login-set-up-your-chat") : "chatty")}</bdi>
      </h1>
      {isOwners ? (
        <p>{t("login-owner-introduction")}</p>
      ) : (
        <p>{invitedBy(preview.creator_name ?? creator, room)}</p>
      )}
    </>
  );
}

function invitedBy(creator: string | null, room: string | null) {
  const bold = (name: string) => (
    <b>
      <bdi>{name}</bdi>
    </b>
  );
  if (creator === null)
    return room === null ? t("login-invited") : tx("login-invited-room", { room: bold(room) });
  return room === null
    ? tx("login-invited-by", { creator: bold(creator) })
    : tx("login-invited-by-room", { creator: bold(creator), room: bold(room) });
}
