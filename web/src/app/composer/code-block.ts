// Where Enter starts a new line instead of sending.

/** Whether the cursor is in a code block that has not ended before it. */
export const isInCodeBlock = ({ text, at }: { text: string; at: number }): boolean =>
  (text.slice(0, at).match(/`{3,}/g)?.length ?? 0) % 2 === 1;
