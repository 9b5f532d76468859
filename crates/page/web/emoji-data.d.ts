/** Returns the emoji data as JSON. */
export function emojiData(): string;
