/** Returns the emoji data as JSON. */
export function emojiData(language?: string): string;
