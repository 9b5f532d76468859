/** Downloads a file of the app from another server, if this origin's server is down or has another build. */

/** How long a server has before the next one is asked too. */
const RESPONSE_MS = 4000;

/** The web addresses that a content security policy allows connections to. */
const origins_in = (policy: string): string[] =>
  /connect-src[^;]*/.exec(policy)?.[0].match(/https?:\/\/[^\s*]+/g) ?? [];

/** The other servers must send exactly the file that `integrity` describes, because it may run as this origin's code. */
export async function fetch_anywhere(path: string, integrity: string, policy: string): Promise<Response> {
  const attempts: Promise<Response>[] = [];
  for (const origin of ["", ...origins_in(policy)]) {
    attempts.push(fetch_checked(origin + path, integrity, policy));
    // Earlier attempts go on, because the network may just be slow.
    const patience = new Promise<undefined>((resolve) => setTimeout(resolve, RESPONSE_MS));
    const response = await Promise.race([Promise.any(attempts), patience]).catch(() => undefined);
    if (response) return response;
  }
  return Promise.any(attempts);
}

async function fetch_checked(url: string, integrity: string, policy: string): Promise<Response> {
  const response = await fetch(url, { integrity });
  if (!response.ok) throw new Error(`${url}: ${String(response.status)}`);
  // A new response has no URL, so the page's policy accepts it, and its imports resolve to this origin.
  return new Response(await response.blob(), { headers: { "content-security-policy": policy } });
}
