/** The room name for what the user typed: `Product Design` becomes `product-design`. A valid name stays as it is. */
export function toRoomName(typed: string): string {
  const name = typed.trim().replace(/^#+/, "");
  const words = name.split(/[\s,#@]+/).filter(Boolean);
  return words.length > 1 ? words.join("-").toLowerCase() : (words[0] ?? "");
}
