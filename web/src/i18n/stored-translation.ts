// Stores the current language's messages, for starting offline and for the service worker's notifications.

export interface Translation {
  /** Such as `de`. */
  language: string;
  /** Such as `de-CH`. */
  locale: string;
  /** The file that it came from. The name contains a hash. */
  path: string;
  /** The messages, in Fluent's syntax. */
  source: string;
}

const CACHE = "translation";
const KEY = "/translation";

/** Returns null for English, and where storage is blocked. */
export async function readTranslation(): Promise<Translation | null> {
  try {
    const response = await caches.match(KEY, { cacheName: CACHE });
    return response ? ((await response.json()) as Translation) : null;
  } catch {
    return null;
  }
}

export async function storeTranslation(translation: Translation | null): Promise<void> {
  try {
    if (translation) await (await caches.open(CACHE)).put(KEY, new Response(JSON.stringify(translation)));
    else await caches.delete(CACHE);
  } catch {
    // Storage is blocked, so each start downloads the language.
  }
}
