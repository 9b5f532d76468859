// Assigns each nickname a stable color. The classes are in `theme.css`.

/** None of them is red or orange, which are reserved for mentions. */
const HUES = 12;
const encoder = new TextEncoder();

/** A nickname's CSS class, from the FNV-1a hash of its lowercase form, as in the terminal client. */
export function nickColorClass(nick: string): string {
  let sum = 0x811c9dc5;
  for (const byte of encoder.encode(nick.toLowerCase())) sum = Math.imul(sum ^ byte, 0x01000193);
  return `hue-${String((sum >>> 16) % HUES)}`;
}
