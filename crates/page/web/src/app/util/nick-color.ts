// The colour of a name: the same wherever it stands. The classes are in `look.css`.

/** None of them warm: warm is what calls me. */
const HUES = 12;

/** The class of a name, by its small letters (FNV-1a, as in the terminal). */
export function nickColorClass(nick: string): string {
  let sum = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(nick.toLowerCase())) sum = Math.imul(sum ^ byte, 0x01000193);
  return `hue-${String((sum >>> 16) % HUES)}`;
}
