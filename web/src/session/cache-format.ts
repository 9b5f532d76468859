/** How the offline cache and its first screen are stored. The service worker reads them, too. */

import { Database } from "./database.js";

type Bytes = Uint8Array<ArrayBuffer>;

export interface CacheRecord {
  bytes: Bytes;
  /** When it was written and when it expires, by this device's clock. */
  written_ms: number;
  expires_ms: number;
}

/** The first screen's record holds this as JSON. The state machine's own start with a number, and it ignores this one. */
export interface StoredScreen {
  /** The build that rendered it. */
  build: string;
  /** See `read_screen_inputs`. */
  inputs: string;
  html: string;
}

/** Earlier versions keep a record of the same purpose under this key, so each replaces the other's. */
export const SCREEN_KEY = "snapshot";
export const CACHE_PREFIX = "chatty cache ";
export const DAY_MS = 86_400_000;
/** The keys in the main database that decide what a start shows. See `storage.ts`. */
const INPUT_KEYS = /^(draft |drafts 0$|outbox |changes |typed)/;

/** The name of a token's database. A token starts with the IDs of its cluster and account. */
export const cache_name = (token: Bytes): string =>
  CACHE_PREFIX + Array.from(token.subarray(0, 32), (byte) => byte.toString(16).padStart(2, "0")).join("");

/** Setting the clock back doesn't extend a record's life by more than a day. */
export const is_current = ({ written_ms, expires_ms }: CacheRecord, now = Date.now()): boolean =>
  written_ms - DAY_MS < now && now < expires_ms;

/** The token that all tabs share, and the drafts and unsent messages as one string. */
export async function read_screen_inputs(
  main: Database,
): Promise<{ token: Bytes | undefined; inputs: string }> {
  const [keys, values] = await main.transact_or_retry(
    "readonly",
    (store) => [store.getAllKeys(), store.getAll() as IDBRequest<unknown[]>] as const,
  );
  const entries = keys.result.map((key, nth) => [key, values.result[nth]] as const);
  const inputs = entries.filter(([key]) => typeof key === "string" && INPUT_KEYS.test(key));
  return {
    token: entries.find(([key]) => key === "token")?.[1] as Bytes | undefined,
    inputs: inputs.map(String).join(" "),
  };
}

/** The stored account's first screen, if this build rendered it, it hasn't expired, and its inputs are the same. */
export async function read_screen(factory: IDBFactory, build: string): Promise<string | undefined> {
  const names = (await factory.databases()).map(({ name }) => name);
  // Opening a database would create it.
  const name = names.find((name) => name?.startsWith(CACHE_PREFIX));
  if (name === undefined) return undefined;
  const [{ token, inputs }, reading] = await Promise.all([
    Database.with(factory, undefined, read_screen_inputs),
    Database.with(factory, name, (cache) => cache.transact("readonly", (store) => store.get(SCREEN_KEY))),
  ]);
  const record = reading.result as CacheRecord | undefined;
  if (!token || cache_name(token) !== name || !record || !is_current(record)) return undefined;
  const screen = JSON.parse(new TextDecoder().decode(record.bytes)) as Partial<StoredScreen>;
  return screen.build === build && screen.inputs === inputs ? screen.html : undefined;
}
