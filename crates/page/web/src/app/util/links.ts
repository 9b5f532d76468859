// Where a link with `#…` at its end leads: to a room by its name, to a person by his account, into the cluster by an
// invitation, or to owning it. No server is told what stands behind the `#`, so no log has it.

export type Link = { room: string } | { person: string } | { join: string } | { own: string };

export function linkOf(hash: string): Link | null {
  const [, person] = /^#person\/([\w-]+)$/.exec(hash) ?? [];
  if (person !== undefined) return { person };
  const [, purpose, secret] = /^#(join|own)\/(\w+)$/.exec(hash) ?? [];
  if (secret !== undefined) return purpose === "own" ? { own: secret } : { join: secret };
  try {
    const room = decodeURIComponent(hash.slice(1));
    return room ? { room } : null;
  } catch {
    return null;
  }
}

/** Whether the link lets somebody in who has no account. */
export const isInvitation = (link: Link | null): link is { join: string } | { own: string } =>
  link !== null && ("join" in link || "own" in link);

/** The link of a room that is open to everybody. */
export const linkTo = (room: string) => `${location.origin}/#${encodeURIComponent(room)}`;

/** The link to somebody, even if he changes his name. */
export const linkToPerson = (account: string) => `${location.origin}/#person/${account}`;

/**
 * The link to share, given those that the server returned. Browsers keep a separate account for each address, so it
 * uses the address of this tab, whichever server the tab is connected to. If only this machine can open that address,
 * a public one is preferred.
 */
export function webLinkOf(links: string[]): string | undefined {
  const fragment = /\w+\/\w+$/.exec(links[0] ?? "")?.[0];
  if (fragment === undefined) return undefined;
  const isPublic = (link: string) => link.startsWith("https://");
  const own = `${location.origin}/#${fragment}`;
  return [own, ...links].find(isPublic) ?? own;
}
