// The screen that fills the page.

import { type ComponentChild, render } from "preact";

/** Matches work in progress that a reload would lose. */
export const UNSTORED = ".edit-bar, .voice-recorder, dialog.compose[data-has-input], dialog.app-form";

let current: (() => ComponentChild) | undefined;

export function showScreen(screen: () => ComponentChild): void {
  window.chattyBoot?.screen.remove();
  current = screen;
  redraw();
}

/** Renders the screen again, as in another language. It keeps its state. */
export function redraw(): void {
  if (current) render(current(), document.body);
}
