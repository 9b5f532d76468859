/**
 * The offline cache: records that the state machine writes, so that the next start has something to show.
 *
 * Each account has its own database, and only that of the stored account is kept. The main database can't hold them,
 * because a new version of it would not open in a cached copy of an older app. Tabs take turns under one lock, so that
 * none can write after another has logged out.
 *
 * One more record holds the snapshot of `snapshot.ts`. Each write computes it again in the same transaction, and it
 * expires with the first of its sources. An older app's write deletes it, like any key that it doesn't know.
 */

import { Database } from "./database.js";
import type { StorageEnv } from "./storage.js";

type Bytes = Uint8Array<ArrayBuffer>;

interface CacheRecord {
  bytes: Bytes;
  /** When it was written and when it expires, by this device's clock. */
  written_ms: number;
  expires_ms: number;
}

/** Computes the snapshot. */
export interface SnapshotSource {
  /** Selects the records that it is computed from. */
  keys(all: string[]): string[];
  compute(records: Bytes[]): Bytes | undefined;
}

const SNAPSHOT_KEY = "snapshot";
const PREFIX = "chatty cache ";
const LOCK = "chatty cache";
const DAY_MS = 86_400_000;

/** The name of a token's database. A token starts with the IDs of its cluster and account. */
const name_of = (token: Bytes) =>
  PREFIX + Array.from(token.subarray(0, 32), (byte) => byte.toString(16).padStart(2, "0")).join("");

/** Setting the clock back doesn't extend a record's life by more than a day. */
const is_current = ({ written_ms, expires_ms }: CacheRecord, now = Date.now()) =>
  written_ms - DAY_MS < now && now < expires_ms;

export class OfflineCache {
  snapshot_source: SnapshotSource | undefined;
  readonly #env: StorageEnv;
  readonly #stored_token: () => Promise<Bytes | undefined>;
  /** The database that the waiting changes are for. */
  #name = "";
  /** The newest unwritten record of each key. */
  #puts = new Map<string, CacheRecord>();
  /** The only keys that may stay, if others have yet to be deleted. */
  #retained: Set<string> | undefined;
  #is_scheduled = false;

  /** `stored_token` reads the token that all tabs share. */
  constructor(env: StorageEnv, stored_token: () => Promise<Bytes | undefined>) {
    this.#env = env;
    this.#stored_token = stored_token;
  }

  /** Returns an account's records. Deletes the expired ones, and the caches of all other accounts. */
  async read(token: Bytes): Promise<Bytes[]> {
    const records: Bytes[] = [];
    await this.#exclusively(async () => {
      if (!(await this.#delete_all_but(name_of(token)))) return;
      await this.#transact(name_of(token), (store) => {
        const keys = store.getAllKeys();
        const values = store.getAll() as IDBRequest<CacheRecord[]>;
        values.onsuccess = () => {
          const now = Date.now();
          keys.result.forEach((key, nth) => {
            const record = values.result[nth];
            if (record && is_current(record, now)) records.push(record.bytes);
            else store.delete(key);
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

  /** Computes the snapshot again, because something else that it depends on has changed. */
  refresh_snapshot(token: Bytes): void {
    if (token.length > 0) this.#schedule(token);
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
    if (this.#name !== name_of(token)) this.#take_changes();
    this.#name = name_of(token);
    if (this.#is_scheduled) return;
    this.#is_scheduled = true;
    void this.#exclusively(() => this.#write());
  }

  async #write(): Promise<void> {
    const token = await this.#stored_token().catch(() => undefined);
    this.#is_scheduled = false;
    const { name, puts, retained } = this.#take_changes();
    // The snapshot alone must not create a database.
    if (puts.size === 0 && retained === undefined && !(await this.#names()).includes(name)) return;
    const is_emptied = puts.size === 0 && retained?.size === 0;
    if (is_emptied || token === undefined || name_of(token) !== name) return this.#delete(name);
    try {
      await this.#transact(name, (store) => {
        const listing = store.getAllKeys();
        listing.onsuccess = () => {
          for (const key of listing.result) if (retained?.has(key as string) === false) store.delete(key);
          for (const [key, record] of puts) store.put(record, key);
          this.#replace_snapshot(store);
        };
      });
    } catch {
      // The disk may be full. What this write would have removed must not stay.
      await this.#delete(name);
    }
  }

  #replace_snapshot(store: IDBObjectStore): void {
    store.delete(SNAPSHOT_KEY);
    const source = this.snapshot_source;
    if (source === undefined) return;
    const listing = store.getAllKeys();
    listing.onsuccess = () => {
      const reads = source.keys(listing.result as string[]).map((key) => store.get(key));
      reads.at(-1)?.addEventListener("success", () => {
        const records = reads.map(({ result }) => result as CacheRecord).filter((it) => is_current(it));
        const bytes = records.length > 0 && source.compute(records.map((record) => record.bytes));
        if (!bytes) return;
        const written_ms = Math.max(...records.map((record) => record.written_ms));
        const expires_ms = Math.min(...records.map((record) => record.expires_ms));
        store.put({ bytes, written_ms, expires_ms } satisfies CacheRecord, SNAPSHOT_KEY);
      });
    };
  }

  /** Runs a transaction on a connection of its own, because an open one would block the database's deletion. */
  async #transact(name: string, work: (store: IDBObjectStore) => void): Promise<void> {
    const database = await Database.open(this.#env.database, name);
    try {
      await database.transact("readwrite", work);
    } finally {
      database.close();
    }
  }

  async #names(): Promise<string[]> {
    return (await this.#env.database.databases()).map(({ name }) => name ?? "");
  }

  /** Returns whether the cache to keep exists. */
  async #delete_all_but(kept: string | undefined): Promise<boolean> {
    const names = await this.#names();
    for (const name of names) if (name.startsWith(PREFIX) && name !== kept) await this.#delete(name);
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
