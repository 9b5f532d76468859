// Replaces the first screen with the app, which continues where the user is.

import type { Session } from "../../session/session";
import { router } from "../routing/router";
import { type FirstScreen, type Postponed, signatureOf } from "./first-screen";

/** `showApp` must render before it returns, so that no key or click falls between the two. */
export function takeOver(screen: FirstScreen, session: Session, showApp: () => void): void {
  const { field, log, postponed, typed, details } = screen;
  const focused = document.activeElement;
  const button = focused instanceof HTMLButtonElement ? signatureOf(focused) : undefined;
  // Counted from the end, because an earlier draft may be put before the text.
  const [start = 0, end = 0] = [field.selectionStart, field.selectionEnd].map(
    (at) => field.value.length - at,
  );
  const belowPx = log.scrollHeight - log.scrollTop - log.clientHeight;

  const isUntouched = typed.length === 1 && !typed[0]?.submitted.length && field.value === details.draft;
  // Another tab may have changed the draft meanwhile.
  const entered = isUntouched
    ? [{ conversation: details.conversation, submitted: [], draft: "", is_addition: true }]
    : typed;
  if (!session.enterTyped([details.account, ...entered], screen.key)) screen.forget();
  // The address would lead back from where the user has gone.
  if (!isUntouched && location.hash === details.address) router.clearAddress();
  screen.remove();
  showApp();

  const composer = document.querySelector<HTMLTextAreaElement>("main textarea");
  if (composer && focused === field) {
    composer.focus();
    composer.setSelectionRange(composer.value.length - start, composer.value.length - end);
  } else if (button) findButton(button)?.focus();
  if (belowPx >= 1) document.querySelector(".log")?.scrollBy({ top: -belowPx });
  // The app's effects come first.
  if (postponed) queueMicrotask(() => void repeat(postponed, composer));
}

function findButton(signature: string): HTMLElement | undefined {
  const found = [...document.querySelectorAll("button")].filter(
    (button) => signatureOf(button) === signature,
  );
  return found.length === 1 ? found[0] : undefined;
}

async function repeat({ event, text }: Postponed, composer: HTMLTextAreaElement | null): Promise<void> {
  if (event === "input") {
    if (composer) composer.value += text.replace(/\n.*/s, "");
    composer?.dispatchEvent(new Event("input"));
    return;
  }
  if ("click" in event) findButton(event.click)?.click();
  else press(event.key);
  // A click may have opened a question, which Enter must not answer unseen.
  const lines = "click" in event ? [text.replaceAll("\n", " ").trim()] : text.split("\n");
  for (const [nth, line] of lines.entries()) {
    if (nth > 0) press({ key: "Enter" });
    await rendered();
    // eslint-disable-next-line @typescript-eslint/no-deprecated
    if (line) document.execCommand("insertText", false, line);
    await rendered();
  }
}

function press(key: KeyboardEventInit): void {
  for (const type of ["keydown", "keyup"])
    document.activeElement?.dispatchEvent(
      new KeyboardEvent(type, { ...key, bubbles: true, cancelable: true }),
    );
}

/** By then, the field that an event leads to has the focus. */
const rendered = (): Promise<void> => new Promise((resolve) => setTimeout(resolve));
