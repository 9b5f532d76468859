/**
 * The offline cache: records that the state machine writes, so that the next start has something to show.
 *
 * Each account has its own database, and only that of the stored account is kept. The main database can't hold them,
 * because a new version of it would not open in a cached copy of an older app. Tabs take turns under one lock, so that
 * none can write after another has logged out.
 *
 * One more record holds the first screen. A write that removes anything renders it again in the same transaction, and it
 * expires with the first of its sources. An older app's write deletes it.
 */

import {
  CACHE_PREFIX,
  type CacheRecord,
  DAY_MS,
  SCREEN_KEY,
  type StoredScreen,
  cache_name,
  is_current,
  type read_screen_inputs,
} from "./cache-format.js";
import { Database } from "./database.js";
import type { StorageEnv } from "./storage.js";

type Bytes = Uint8Array<ArrayBuffer>;
type ReadInputs = () => ReturnType<typeof read_screen_inputs>;

/** Renders the first screen. */
export interface ScreenSource {
  build: string;
  /** Selects the records that it is rendered from. */
  keys(all: string[]): string[];
  render(records: Bytes[]): string | undefined;
}

const LOCK = "chatty cache";

export class OfflineCache {
  screen_source: ScreenSource | undefined;
  readonly #env: StorageEnv;
  readonly #read_inputs: ReadInputs;
  /** The database that the waiting changes are for. */
  #name = "";
  /** The newest unwritten record of each key. */
  #puts = new Map<string, CacheRecord>();
  /** The only keys that may stay, if others have yet to be deleted. */
  #retained: Set<string> | undefined;
  /** Whether the next write renders the first screen even if it removes nothing. */
  #is_screen_due = false;
  #is_scheduled = false;

  constructor(env: StorageEnv, read_inputs: ReadInputs) {
    this.#env = env;
    this.#read_inputs = read_inputs;
  }

  /** Returns an account's records. Deletes the expired ones, and the caches of all other accounts. */
  async read(token: Bytes): Promise<Bytes[]> {
    const records: Bytes[] = [];
    await this.#exclusively(async () => {
      if (!(await this.#delete_all_but(cache_name(token)))) return;
      await this.#transact(cache_name(token), (store) => {
        const keys = store.getAllKeys();
        const values = store.getAll() as IDBRequest<CacheRecord[]>;
        values.onsuccess = () => {
          const now = Date.now();
          keys.result.forEach((key, nth) => {
            const record = values.result[nth];
            if (!record || !is_current(record, now)) store.delete(key);
            else if (key !== SCREEN_KEY) records.push(record.bytes);
          });
        };
      });
    });
    return records;
  }

  put(token: Bytes, key: string, bytes: Bytes, days: number): void {
    this.#schedule(token);
    const now = Date.now();
    this.#puts.set(key, { bytes, written_ms: now, expires_ms: now + days * DAY_MS });
  }

  /** Deletes all records except those with these keys. */
  retain(token: Bytes, keys: string[]): void {
    this.#schedule(token);
    const retained = new Set(keys);
    for (const key of this.#puts.keys()) if (!retained.has(key)) this.#puts.delete(key);
    this.#retained = new Set(keys.filter((key) => this.#retained?.has(key) ?? true));
  }

  /** Renders the first screen again, because it lacks new messages or one of its inputs has changed. */
  refresh_screen(token: Bytes): void {
    if (token.length === 0) return;
    this.#schedule(token);
    this.#is_screen_due = true;
  }

  /** Deletes the caches of all accounts. */
  async clear(): Promise<void> {
    this.#take_changes();
    await this.#exclusively(() => this.#delete_all_but(undefined));
  }

  #take_changes() {
    const changes = { name: this.#name, puts: this.#puts, retained: this.#retained };
    [this.#puts, this.#retained] = [new Map<string, CacheRecord>(), undefined];
    return changes;
  }

  #schedule(token: Bytes): void {
    if (this.#name !== cache_name(token)) this.#take_changes();
    this.#name = cache_name(token);
    if (this.#is_scheduled) return;
    this.#is_scheduled = true;
    void this.#exclusively(() => this.#write());
  }

  async #write(): Promise<void> {
    const { token, inputs = "" } = (await this.#read_inputs().catch(() => undefined)) ?? {};
    const { name, puts, retained } = this.#take_changes();
    const is_screen_due = this.#is_screen_due || retained !== undefined;
    this.#is_screen_due = false;
    this.#is_scheduled = false;
    // The first screen alone must not create a database.
    if (puts.size === 0 && retained === undefined && !(await this.#names()).includes(name)) return;
    const is_emptied = puts.size === 0 && retained?.size === 0;
    if (is_emptied || token === undefined || cache_name(token) !== name) return this.#delete(name);
    try {
      await this.#transact(name, (store) => {
        for (const [key, record] of puts) store.put(record, key);
        if (!is_screen_due) return;
        store.delete(SCREEN_KEY);
        const listing = store.getAllKeys() as unknown as IDBRequest<string[]>;
        listing.onsuccess = () => {
          const is_kept = (key: string) => puts.has(key) || (retained?.has(key) ?? true);
          for (const key of listing.result) if (!is_kept(key)) store.delete(key);
          this.#put_screen(store, listing.result.filter(is_kept), inputs);
        };
      });
    } catch {
      // The disk may be full. What this write would have removed must not stay.
      await this.#delete(name);
    }
  }

  #put_screen(store: IDBObjectStore, keys: string[], inputs: string): void {
    const source = this.screen_source;
    if (source === undefined) return;
    const reads = source.keys(keys).map((key) => store.get(key));
    reads.at(-1)?.addEventListener("success", () => {
      const records = reads.map(({ result }) => result as CacheRecord).filter((record) => is_current(record));
      const html = records.length > 0 && source.render(records.map((record) => record.bytes));
      if (!html) return;
      const screen: StoredScreen = { build: source.build, inputs, html };
      const record: CacheRecord = {
        bytes: new TextEncoder().encode(JSON.stringify(screen)),
        written_ms: Math.max(...records.map(({ written_ms }) => written_ms)),
        expires_ms: Math.min(...records.map(({ expires_ms }) => expires_ms)),
      };
      store.put(record, SCREEN_KEY);
    });
  }

  #transact(name: string, work: (store: IDBObjectStore) => void): Promise<void> {
    return Database.with(this.#env.database, name, (database) => database.transact("readwrite", work));
  }

  async #names(): Promise<string[]> {
    return (await this.#env.database.databases()).map(({ name }) => name ?? "");
  }

  /** Returns whether the cache to keep exists. */
  async #delete_all_but(kept: string | undefined): Promise<boolean> {
    const names = await this.#names();
    for (const name of names) if (name.startsWith(CACHE_PREFIX) && name !== kept) await this.#delete(name);
    return kept !== undefined && names.includes(kept);
  }

  #delete(name: string): Promise<void> {
    return new Promise((resolve) => {
      const deleting = this.#env.database.deleteDatabase(name);
      // A blocked deletion happens as soon as the other connection closes.
      deleting.onsuccess = deleting.onerror = deleting.onblocked = () => resolve();
    });
  }

  /** The app works without the cache, so failures are ignored. */
  async #exclusively(work: () => Promise<unknown>): Promise<void> {
    await this.#env.locks.request(LOCK, {}, () => work().catch(() => undefined)).catch(() => undefined);
  }
}
