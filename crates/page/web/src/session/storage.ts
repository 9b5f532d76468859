/**
 * What outlives a page, in IndexedDB: the account, drafts, messages that are not safe yet, and the servers' addresses.
 *
 * All pages of a browser share the account. Drafts and outbox belong to one page at a time. Each page takes a place
 * with a lock, which ends with the page, and after a reload it takes the same place. A page also takes over the
 * outboxes of places that are free.
 */

import { Database } from "./database.js";

/** What this needs of the browser. */
export interface StorageEnv {
  database: IDBFactory;
  /** Locks that all pages share. */
  locks: LockManager;
  /** What a reload of this page finds again. */
  page: Pick<Storage, "getItem" | "setItem">;
}

/** Who is told about the outbox. */
export interface OutboxListener {
  kept(batch: number): void;
  unkept(reason: string): void;
}

type Bytes = Uint8Array<ArrayBuffer>;
type Value = Bytes | string[] | Drafts;
/** The drafts, and by which account they are. */
type Drafts = [string, Bytes];

const NONE: Bytes = new Uint8Array();
/** Most pages of one browser that can keep something. */
const SLOTS_MAX = 100;
/** How long a reloaded page waits until the one before is gone. */
const RELOAD_MS = 1000;
/** How long a second page waits for the account that the first one is getting. */
const ACCOUNT_MS = 5000;
/** How long a page waits for a new token after the old one became worthless, and how often it looks. */
const RENEWAL_MS = 2000;
const POLL_MS = 50;

export class SessionStore {
  /** Messages that were not safe yet, here and in places that are free. */
  unsent: Bytes[] = [];
  /** The pages of the servers, as last told. */
  pages: string[] = [];

  readonly #database: Database;
  readonly #locks: LockManager;
  readonly #listener: OutboxListener;
  readonly #slot: number;
  /** As last read, or kept. */
  #drafts: Drafts = ["", NONE];
  /** The newest token of this page's account. */
  #token = NONE;
  /** The newest value of each key that this page has set. `undefined` deletes. */
  readonly #newest = new Map<string, Value | undefined>();
  /** The keys that are yet to be written. */
  readonly #waiting = new Set<string>();
  /** The number of the newest outbox that waits. */
  #batch: number | undefined;
  #is_writing = false;
  /** Places to release once the outbox is written with all that was taken over from them. */
  readonly #taken_over: { slot: string; release: () => void }[] = [];
  /** Other pages wait for the account that this one is getting. */
  #release_account: (() => void) | undefined;

  private constructor(database: Database, locks: LockManager, callbacks: OutboxListener, slot: number) {
    this.#database = database;
    this.#locks = locks;
    this.#listener = callbacks;
    this.#slot = slot;
  }

  /** Takes a place and reads what is there. Fails where the browser keeps nothing. */
  static async open(env: StorageEnv, callbacks: OutboxListener): Promise<SessionStore> {
    const { locks } = env;
    const slot = await take_slot(locks, env.page);
    const kept = new SessionStore(await Database.open(env.database), locks, callbacks, slot);
    kept.pages = (await kept.#get<string[]>("pages")) ?? [];
    await kept.read();
    await kept.#take_over();
    return kept;
  }

  /** Reads what is kept of this page, for a session that replaces another one. */
  async read(): Promise<void> {
    this.write();
    this.#drafts = (await this.#get<Drafts>(`drafts ${String(this.#slot)}`)) ?? ["", NONE];
    this.unsent = [(await this.#get<Bytes>(`outbox ${String(this.#slot)}`)) ?? NONE];
  }

  /**
   * The account's token; empty if there is none. Then this page gets one, and others wait for it. `refused` is a token
   * that no longer works.
   */
  async token(refused?: Bytes): Promise<Bytes> {
    const find = async () => {
      const token = await this.#get<Bytes>("token");
      return token !== undefined && String(token) !== String(refused) ? token : undefined;
    };
    let token = await find();
    if (token === undefined) {
      const signal = AbortSignal.timeout(ACCOUNT_MS);
      const release = await acquire_lock(this.#locks, "chatty account", { signal });
      token = await find();
      if (token === undefined) this.#release_account = release;
      else release?.();
    }
    this.#token = token ?? NONE;
    return this.#token;
  }

  /**
   * Another page of this browser may have logged in as somebody else since, or logged out. Then this page must not
   * decide whose the browser is.
   */
  save_token(token: Bytes): void {
    const is_newer = account_of(token) === account_of(this.#token);
    this.#token = token;
    if (!is_newer) {
      this.#put("token", token);
      return;
    }
    const renewing = this.#database.transact_or_retry("readwrite", (store) => {
      const kept = store.get("token") as IDBRequest<Bytes | undefined>;
      kept.onsuccess = () => {
        if (kept.result && account_of(kept.result) === account_of(token)) store.put(token, "token");
      };
    });
    // Without storage the old token stays.
    renewing.catch(() => undefined);
  }

  /**
   * A token has become worthless. Another page of this browser may have set or typed a password, and have a new token
   * in a moment. Returns that, or else forgets the account.
   */
  async renewed(token: Bytes): Promise<Bytes | undefined> {
    for (let waited = 0; waited < RENEWAL_MS; waited += POLL_MS) {
      const kept = await this.#get<Bytes>("token");
      if (String(kept) !== String(token)) {
        this.#token = kept ?? NONE;
        return kept;
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    this.#token = NONE;
    this.#put("token", undefined);
    return undefined;
  }

  /** Forgets the account, and all messages and drafts here. */
  async forget(): Promise<void> {
    this.#waiting.clear();
    this.#newest.clear();
    await this.#database.transact_or_retry("readwrite", (store) => store.clear(), "default");
  }

  /** The drafts of that token's account. Somebody else may have logged in since, in another page. */
  drafts_of(token: Bytes): Bytes {
    const [who, drafts] = this.#drafts;
    return who === account_of(token) ? drafts : NONE;
  }

  /** Whoever is nobody yet may be about to log in: nothing is written over what he left here. */
  save_drafts(drafts: Bytes): void {
    if (this.#token.length === 0 && this.#drafts[0] !== "") return;
    this.#drafts = [account_of(this.#token), drafts];
    this.#put(`drafts ${String(this.#slot)}`, this.#drafts);
  }

  save_outbox(batch: number, outbox: Bytes): void {
    this.#batch = batch;
    this.#put(`outbox ${String(this.#slot)}`, outbox);
  }

  save_pages(pages: string[]): void {
    this.#put("pages", pages);
  }

  /** The outbox is of another account. */
  forget_outbox(): void {
    this.unsent = [NONE];
    this.#put(`outbox ${String(this.#slot)}`, undefined);
  }

  /** Begins to write all that waits, even while something is being written: this page may be gone in a moment. */
  write(is_retry = false): void {
    if (this.#waiting.size === 0) return;
    const keys = [...this.#waiting];
    const batch = this.#batch;
    const taken_over = batch === undefined ? [] : this.#taken_over.splice(0);
    const has_token = this.#waiting.has("token");
    this.#waiting.clear();
    this.#batch = undefined;
    this.#is_writing = true;
    const fail = async (error: unknown) => {
      this.#taken_over.push(...taken_over);
      const can_retry = !is_retry && (await this.#database.reopen());
      this.#is_writing = false;
      if (can_retry) {
        for (const key of keys) if (this.#newest.has(key)) this.#waiting.add(key);
        this.#batch ??= batch;
        this.write(true);
        return;
      }
      // The next token counts as the first one again.
      if (has_token) this.#token = NONE;
      if (batch !== undefined) this.#give_up(error);
    };
    const written = this.#database.transact("readwrite", (store) => {
      for (const key of keys) {
        const value = this.#newest.get(key);
        if (value === undefined) store.delete(key);
        else store.put(value, key);
      }
      for (const { slot } of taken_over) store.delete(`outbox ${slot}`);
      store.transaction.commit();
    });
    written.then(() => {
      this.#is_writing = false;
      for (const { release } of taken_over) release();
      if (batch !== undefined) this.#listener.kept(batch);
      if (has_token) this.#release_account?.();
      this.write();
    }, fail);
  }

  #put(key: string, value: Value | undefined): void {
    this.#newest.set(key, value);
    this.#waiting.add(key);
    if (!this.#is_writing) this.write();
  }

  /** Half an outbox is worse than none: a line without its id would be said again. */
  #give_up(error: unknown): void {
    this.#database
      .transact("readwrite", (store) => store.delete(`outbox ${String(this.#slot)}`))
      // Then it is closed, and its contents stay.
      .catch(() => undefined);
    const reason = error instanceof Error ? error.message : "browser storage is unavailable";
    this.#listener.unkept(`Unsent messages will be lost if you close this tab: ${reason}`);
  }

  async #get<T extends Value>(key: string): Promise<T | undefined> {
    const reading = await this.#database.transact_or_retry("readonly", (store) => store.get(key));
    return reading.result as T | undefined;
  }

  async #take_over(): Promise<void> {
    const keys = await this.#database.transact_or_retry("readonly", (store) => store.getAllKeys());
    for (const key of keys.result) {
      const slot = typeof key === "string" && /^outbox (\d+)$/.exec(key)?.[1];
      if (!slot || Number(slot) === this.#slot) continue;
      const release = await acquire_lock(this.#locks, lock_of(slot), { ifAvailable: true });
      if (release === undefined) continue;
      this.unsent.push((await this.#get<Bytes>(`outbox ${slot}`)) ?? NONE);
      this.#taken_over.push({ slot, release });
    }
  }
}

/** A token begins with the cluster and the account, of 16 bytes each, in every version of the servers. */
const account_of = (token: Bytes) => String(token.subarray(0, 32));

const lock_of = (slot: number | string) => `chatty page ${String(slot)}`;

/** The place that this page had before it was reloaded, or the first free one. */
async function take_slot(locks: LockManager, page: StorageEnv["page"]): Promise<number> {
  const before = page.getItem("chatty place");
  if (before !== null) {
    const signal = AbortSignal.timeout(RELOAD_MS);
    // If a page was copied, its place is taken.
    if ((await acquire_lock(locks, lock_of(Number(before)), { signal })) !== undefined) return Number(before);
  }
  for (let slot = 0; slot < SLOTS_MAX; slot++) {
    if ((await acquire_lock(locks, lock_of(slot), { ifAvailable: true })) !== undefined) {
      page.setItem("chatty place", String(slot));
      return slot;
    }
  }
  throw new Error("too many tabs are open");
}

/** Takes a lock until it is released or this page ends; undefined if it cannot be had. */
function acquire_lock(locks: LockManager, name: string, how: LockOptions): Promise<(() => void) | undefined> {
  return new Promise((resolve) => {
    const held = locks.request(name, how, (lock) => {
      if (lock === null) {
        resolve(undefined);
        return undefined;
      }
      return new Promise<void>((release) => {
        resolve(release);
      });
    });
    held.catch(() => {
      resolve(undefined);
    });
  });
}
