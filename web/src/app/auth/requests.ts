// Logins and other security requests, as promises.

import type { LoginRefusal, SecurityAction } from "../../types";
import { type ChatSession, connectionOf, until } from "../chat-session";

/** Sends a request. It fails with `Refused`. */
export type Send = (action: SecurityAction) => Promise<void>;

export class Refused extends Error {
  /** What the user must do first, if anything. */
  readonly refusal: LoginRefusal | null;

  constructor(message: string, refusal: LoginRefusal | null) {
    super(message);
    this.refusal = refusal;
  }
}

export const refusalOf = (error: unknown): LoginRefusal | null =>
  error instanceof Refused ? error.refusal : null;

function failureOf(session: ChatSession): Refused | null {
  const { status, security } = session.accountState();
  if (typeof status === "object") return new Refused(status.failed, security.refusal);
  const connection = connectionOf(session);
  return connection !== "connected" && "closed" in connection ? new Refused(connection.closed, null) : null;
}

/** Waits until the session is connected and its latest request has succeeded. */
export async function outcomeOf(session: ChatSession): Promise<void> {
  const isDone = () => session.accountState().status !== "pending" && connectionOf(session) === "connected";
  await until(session, () => failureOf(session) !== null || isDone());
  const failure = failureOf(session);
  if (failure) throw failure;
}

/** Sends requests through a running session. */
export const senderFor =
  (session: ChatSession): Send =>
  (security) => {
    session.act({ account: { security } });
    return outcomeOf(session);
  };

/** 32 random bytes in hexadecimal. */
export const randomSeed = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => byte.toString(16).padStart(2, "0")).join(
    "",
  );
