/**
 * Lets the cached app connect to servers that joined after it was cached. Its own server may have been removed since,
 * so a current content security policy can't always be fetched.
 */

const POLICY = "content-security-policy";
const PAGE = "/index.html";
/** Matches an origin that is safe to put in a policy. */
const ORIGIN = /^https?:\/\/[\w.:[\]-]+$/;

/** Returns the policy with these origins allowed for connections, images and media. */
export function with_origins(policy: string, origins: string[]): string {
  // A policy can't name an IPv6 address.
  const http = origins.filter((origin) => ORIGIN.test(origin)).map((origin) => origin.replace(/\[.*\]/, "*"));
  const all = http.flatMap((origin) => [origin, origin.replace("http", "ws")]);
  return policy.replace(/(connect|img|media)-src[^;]*/g, (old, kind) =>
    [...new Set([...old.split(" "), ...(kind === "connect" ? all : http)])].join(" "),
  );
}

/** Adds the origins to the policy of every cached build. Returns whether there is one. */
export async function allow_in_cache(origins: string[]): Promise<boolean> {
  let is_cached = false;
  for (const name of await caches.keys()) {
    const cache = await caches.open(name);
    const page = await cache.match(PAGE);
    if (page === undefined) continue;
    const headers = new Headers(page.headers);
    const policy = headers.get(POLICY);
    if (policy !== null) headers.set(POLICY, with_origins(policy, origins));
    await cache.put(PAGE, new Response(await page.blob(), { headers }));
    is_cached = true;
  }
  return is_cached;
}
