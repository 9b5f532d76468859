// Keys that belong to an input method (IME), as used for Chinese or Japanese, must not act on the app: the Enter that
// confirms a word sends no message and submits no form.

/** Hides those keys from every handler. Call it once, at the start. */
export function guardComposition(signal?: AbortSignal): void {
  const guard = (event: KeyboardEvent) => {
    // Safari ends the composition before it sends the last key, and marks that key by its code alone.
    // eslint-disable-next-line @typescript-eslint/no-deprecated
    if (!event.isComposing && event.keyCode !== 229) return;
    event.stopPropagation();
    if (!event.isComposing && (event.key === "Enter" || event.key === "Escape")) event.preventDefault();
  };
  addEventListener("keydown", guard, { capture: true, ...(signal && { signal }) });
}
