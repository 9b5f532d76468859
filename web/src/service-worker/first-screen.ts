/** Gives a returning user's page the stored first screen, and the boot script that shows it. */

import { read_screen } from "../session/cache-format.js";

/** The page's tags that load the app, the path of its script, and that of the boot script. `build.js` defines them. */
declare const APP_TAGS: string;
declare const SCRIPT: string;
declare const BOOT: string;

/** How long the page waits for storage. Another tab may have been frozen while it was writing. */
const READ_MS = 1000;

/** Starts reading the first screen. Resolves to an empty string if there is none. */
export async function find_first_screen(): Promise<string> {
  const timeout = new Promise<undefined>((resolve) => setTimeout(resolve, READ_MS));
  try {
    return (await Promise.race([read_screen(indexedDB, SCRIPT), timeout])) ?? "";
  } catch {
    // The app starts without one.
    return "";
  }
}

/** The head is sent at once, so that the style sheet loads while the screen is read. Another build's page stays as it is. */
export async function with_first_screen(page: Response, screen: Promise<string>): Promise<Response> {
  const html = await page.clone().text();
  if (!html.includes(APP_TAGS)) return page;
  const [start = "", end = ""] = html
    .replace(APP_TAGS, `<script defer src="${BOOT}"></script>`)
    .split(/(?=<\/body>)/);
  const encoder = new TextEncoder();
  const body = new ReadableStream<Uint8Array>({
    async start(controller) {
      controller.enqueue(encoder.encode(start));
      controller.enqueue(encoder.encode((await screen) + end));
      controller.close();
    },
  });
  const headers = new Headers(page.headers);
  for (const name of ["content-length", "content-encoding", "etag"]) headers.delete(name);
  return new Response(body, { headers });
}
