/**
 * Persistent session state in IndexedDB: the account, drafts, unconfirmed messages and the servers' addresses.
 *
 * All tabs share the account and its drafts, which are under `draft ACCOUNT CONVERSATION`. The outbox and the rest of a
 * tab's state belong to a numbered slot, which it holds with a lock until it closes. That state is under `drafts N`, where
 * versions up to 0.4.0 also kept the drafts. A reloaded tab takes the same slot again. Tabs also take over the outboxes of free slots: at their
 * start, and whenever they connect or get the focus.
 *
 * An outbox has two keys, which are written together: `outbox N` for messages, and `changes N` for edits, deletions and
 * reactions. Version 0.2.0 knows only the first, and leaves the second for a newer app.
 *
 * `typed ID` is what the user wrote on a tab's first screen. If that tab closes before it has started, the next one takes it.
 */

import { t } from "../i18n";
import { OfflineCache } from "./cache.js";
import { read_screen_inputs } from "./cache-format.js";
import { Database } from "./database.js";
import { acquire_lock } from "./locks.js";
import { type StoredTyped, TYPED_PREFIX, type Typed } from "./typed.js";

/** The browser's storage APIs. */
export interface StorageEnv {
  database: IDBFactory;
  /** Locks that all tabs share. */
  locks: LockManager;
  /** Per-tab storage that survives a reload. */
  page: Pick<Storage, "getItem" | "setItem">;
  /** Tells the other tabs that the stored drafts have changed. */
  announce_drafts(): void;
}

/** Is told whether the outbox was written. */
export interface OutboxListener {
  saved(batch: number): void;
  save_failed(reason: string): void;
}

type Bytes = Uint8Array<ArrayBuffer>;
type Value = Bytes | string[] | Drafts | StoredTyped;
/** The account that wrote the drafts, and the drafts. */
type Drafts = [string, Bytes];

const NONE: Bytes = new Uint8Array();
/** The most tabs that can use storage at once. */
const SLOTS_MAX = 100;
/** How long a reloaded tab waits for its previous slot to be released. */
const RELOAD_MS = 1000;
/** How long a tab waits while another one creates the account. */
const ACCOUNT_MS = 5000;
/** How long a tab waits for a new token after its own was rejected, and how often it checks. */
const RENEWAL_MS = 2000;
const POLL_MS = 50;

export class SessionStore {
  /** The outboxes that a state machine starts with: this slot's, and at first those of free slots. */
  unsent: Bytes[] = [];
  /** The queued changes of those outboxes. */
  changes: Bytes[] = [];
  /** The servers' last known web addresses. */
  pages: string[] = [];
  readonly cache: OfflineCache;
  /** The account's drafts by their keys, as this tab last read or wrote them. */
  #shared = new Map<string, Bytes>();
  #draft_writes = 0;
  /** The states of closed tabs, by their keys. */
  #left = new Map<string, Drafts>();
  readonly #env: StorageEnv;

  readonly #database: Database;
  readonly #locks: LockManager;
  readonly #listener: OutboxListener;
  readonly #slot: number;
  /** The drafts that were last read or saved. */
  #drafts: Drafts = ["", NONE];
  /** The text from the first screens of closed tabs, by its keys. */
  readonly #typed = new Map<string, StoredTyped>();
  /** The keys of the text that this tab has entered. */
  readonly #entered: string[] = [];
  /** The newest token of this tab's account. */
  #token = NONE;
  /** The newest value of each key that this tab has set. `undefined` deletes. */
  readonly #newest = new Map<string, Value | undefined>();
  /** The keys that are yet to be written. */
  readonly #waiting = new Set<string>();
  /** The batch number of the newest unwritten outbox. */
  #batch: number | undefined;
  #is_writing = false;
  /** Whether changes are being collected for one transaction. */
  #is_held = false;
  /** Slots to release once their messages have been written to this tab's outbox. */
  readonly #taken_over: { slot: string; release: () => void }[] = [];
  /** Releases the lock on which other tabs wait while this one creates the account. */
  #release_account: (() => void) | undefined;

  private constructor(database: Database, env: StorageEnv, callbacks: OutboxListener, slot: number) {
    this.#database = database;
    this.#locks = env.locks;
    this.#env = env;
    this.cache = new OfflineCache(env, () => {
      this.write();
      return read_screen_inputs(database);
    });
    this.#listener = callbacks;
    this.#slot = slot;
  }

  /** Takes a slot and reads its data. Fails if the browser offers no storage. */
  static async open(env: StorageEnv, callbacks: OutboxListener): Promise<SessionStore> {
    const slot = await take_slot(env.locks, env.page);
    const stored = new SessionStore(await Database.open(env.database), env, callbacks, slot);
    [stored.pages = []] = await Promise.all([
      stored.#get<string[]>("pages"),
      stored.read_typed(),
      stored.read(),
      stored.read_shared_drafts(),
    ]);
    await stored.take_over((outbox, changes) => {
      stored.unsent.push(outbox);
      stored.changes.push(changes);
      return true;
    });
    // A tab that reloads ends before it can announce its last write.
    env.announce_drafts();
    return stored;
  }

  /** Reads this slot's drafts and outbox, for a new or restarted session. */
  async read(): Promise<void> {
    this.write();
    const [drafts, outbox = NONE, changes = NONE] = await Promise.all([
      this.#get<Drafts>(`drafts ${String(this.#slot)}`),
      this.#get<Bytes>(`outbox ${String(this.#slot)}`),
      this.#get<Bytes>(`changes ${String(this.#slot)}`),
    ]);
    [this.#drafts, this.unsent, this.changes] = [drafts ?? ["", NONE], [outbox], [changes]];
  }

  /**
   * Returns the account's token. If there is none, returns an empty one and makes other tabs wait until this one has
   * saved a token. `refused` is a token to ignore because it no longer works.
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
   * Saves a token. A renewed token only replaces one of the same account, because another tab may have logged out or
   * switched accounts in the meantime.
   */
  save_token(token: Bytes): void {
    const is_newer = account_of(token) === account_of(this.#token);
    this.#token = token;
    if (!is_newer) {
      this.#put("token", token);
      return;
    }
    const renewing = this.#database.transact_or_retry("readwrite", (store) => {
      const stored = store.get("token") as IDBRequest<Bytes | undefined>;
      stored.onsuccess = () => {
        if (stored.result && account_of(stored.result) === account_of(token)) store.put(token, "token");
      };
    });
    // Without storage the old token stays.
    renewing.catch(() => undefined);
  }

  /**
   * Handles a rejected token. Another tab may have just logged in or changed the password, so this waits briefly for a
   * new token and returns it. If none appears, the stored token is deleted.
   */
  async renewed(token: Bytes): Promise<Bytes | undefined> {
    for (let waited = 0; waited < RENEWAL_MS; waited += POLL_MS) {
      const stored = await this.#get<Bytes>("token");
      if (String(stored) !== String(token)) {
        this.#token = stored ?? NONE;
        return stored;
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    this.#token = NONE;
    this.#put("token", undefined);
    return undefined;
  }

  /** Whether another tab has switched to a different account than this token's. */
  async has_other_account(token: Bytes): Promise<boolean> {
    const stored = await this.#get<Bytes>("token");
    return stored !== undefined && account_of(stored) !== account_of(token);
  }

  /** Deletes the account, and all stored messages and drafts. */
  async forget(): Promise<void> {
    this.#waiting.clear();
    this.#newest.clear();
    await this.#database.transact_or_retry("readwrite", (store) => store.clear(), "default");
    await this.cache.clear();
  }

  /** The stored drafts if they belong to this token's account. Another tab may have switched accounts. */
  drafts_of(token: Bytes): Bytes {
    const [who, drafts] = this.#drafts;
    return who === account_of(token) ? drafts : NONE;
  }

  /** Saves the drafts. Without a token, an account's stored drafts are kept, since its user may be about to log in. */
  save_drafts(drafts: Bytes, changed: [string, Bytes][] = []): void {
    if (this.#token.length === 0 && this.#drafts[0] !== "") return;
    for (const [name, record] of this.#token.length > 0 ? changed : []) {
      const key = draft_prefix(this.#token) + name;
      if (record.length > 0) this.#shared.set(key, record);
      else this.#shared.delete(key);
      this.#stage(key, this.#shared.get(key));
      this.#draft_writes += 1;
    }
    this.#drafts = [account_of(this.#token), drafts];
    this.#put(`drafts ${String(this.#slot)}`, this.#drafts);
  }

  /** The account's drafts, in the order of their keys. */
  get shared_drafts(): Bytes[] {
    const keys = [...this.#shared.keys()].filter((key) => key.startsWith(draft_prefix(this.#token)));
    return keys.sort().map((key) => this.#shared.get(key) ?? NONE);
  }

  /** Reads what all tabs have stored. */
  async read_shared_drafts(): Promise<void> {
    const writes = this.#draft_writes;
    this.write();
    const found = new Map<string, Bytes>();
    await this.#database.transact_or_retry("readonly", (store) => {
      const keys = store.getAllKeys();
      const values = store.getAll() as IDBRequest<Bytes[]>;
      values.onsuccess = () => {
        for (const [at, key] of keys.result.entries())
          if (is_draft_key(key)) found.set(key, values.result[at] ?? NONE);
      };
    });
    // The result would undo what this tab has written meanwhile.
    if (writes !== this.#draft_writes) return this.read_shared_drafts();
    this.#shared = found;
  }

  /** Passes on the account's states of closed tabs. `adopt` saves what it takes, and returns the rest. */
  hand_over_states(adopt: (state: Bytes) => Uint8Array | undefined): void {
    for (const [key, [who, state]] of this.#left) {
      if (who !== account_of(this.#token)) continue;
      this.#left.delete(key);
      const rest = adopt(state);
      if (rest) this.#put(key, [who, new Uint8Array(rest)]);
    }
  }

  save_outbox(batch: number, outbox: Bytes, changes = NONE): void {
    this.#batch = batch;
    [this.unsent, this.changes] = [[outbox], [changes]];
    this.#stage(`changes ${String(this.#slot)}`, changes);
    this.#put(`outbox ${String(this.#slot)}`, outbox);
  }

  /** Whether a start without another tab would take this tab's slot. */
  get is_first_slot(): boolean {
    return this.#slot === 0;
  }

  /** Reads what was typed in tabs that closed before they had started. */
  async read_typed(): Promise<void> {
    const keys = await this.#database.transact_or_retry("readonly", (store) => store.getAllKeys());
    for (const key of keys.result) {
      if (typeof key !== "string" || !key.startsWith(TYPED_PREFIX)) continue;
      // The lock is kept, so that no other tab sends the text, too.
      if ((await acquire_lock(this.#locks, key, { ifAvailable: true })) === undefined) continue;
      const typed = await this.#get<StoredTyped>(key);
      if (typed) this.#typed.set(key, typed);
    }
  }

  /** Passes on what this account has typed in closed tabs. See `enter_typed`. */
  take_typed(enter: (typed: Typed[]) => void): void {
    // Its user may be about to log in again.
    if (this.#token.length === 0) return;
    for (const [key, [who, ...typed]] of [...this.#typed]) {
      this.#typed.delete(key);
      this.enter_typed(key, () => who === account_of(this.#token) && enter(typed));
    }
  }

  /** Deletes typed text in the transaction that stores what `enter` makes of it, so that it is sent exactly once. */
  enter_typed(key: string, enter: () => unknown): void {
    this.#entered.push(key);
    this.#is_held = true;
    try {
      enter();
      this.#stage(key, undefined);
    } finally {
      this.#is_held = false;
      this.write();
    }
  }

  save_pages(pages: string[]): void {
    this.#put("pages", pages);
  }

  /** Discards the outbox, which belongs to another account. */
  forget_outbox(): void {
    [this.unsent, this.changes] = [[NONE], []];
    this.#stage(`changes ${String(this.#slot)}`, undefined);
    this.#put(`outbox ${String(this.#slot)}`, undefined);
  }

  /** Starts writing all pending changes, even during another write, because the tab may be about to close. */
  write(is_retry = false): void {
    if (this.#waiting.size === 0 || this.#is_held) return;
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
      for (const { slot } of taken_over) delete_outbox(store, slot);
      store.transaction.commit();
    });
    written.then(() => {
      this.#is_writing = false;
      for (const { release } of taken_over) release();
      if (batch !== undefined) this.#listener.saved(batch);
      if (has_token) this.#release_account?.();
      if (keys.some(is_draft_key)) this.#env.announce_drafts();
      this.write();
    }, fail);
  }

  /** Sets a value that the next write includes. */
  #stage(key: string, value: Value | undefined): void {
    this.#newest.set(key, value);
    this.#waiting.add(key);
  }

  #put(key: string, value: Value | undefined): void {
    this.#stage(key, value);
    if (!this.#is_writing) this.write();
  }

  /**
   * Deletes the outbox after a failed write. A stale one is worse than none: a message without its ID would be sent
   * twice.
   */
  #give_up(error: unknown): void {
    this.#database
      .transact("readwrite", (store) => {
        delete_outbox(store, String(this.#slot));
        for (const key of this.#entered) store.delete(key);
      })
      // If this fails too, the database is closed and the old outbox remains.
      .catch(() => undefined);
    const reason = error instanceof Error ? error.message : t("browser-no-storage");
    this.#listener.save_failed(t("browser-outbox-not-saved", { reason }));
  }

  async #get<T extends Value>(key: string): Promise<T | undefined> {
    const reading = await this.#database.transact_or_retry("readonly", (store) => store.get(key));
    return reading.result as T | undefined;
  }

  /** Reads what closed tabs have left. An outbox that `adopt` accepts is deleted with the next write of this tab's own. */
  async take_over(adopt: (outbox: Bytes, changes: Bytes) => boolean): Promise<void> {
    const releases = new Map<string, () => void>();
    const keys = await this.#database.transact_or_retry("readonly", (store) => store.getAllKeys());
    for (const key of keys.result) {
      if (typeof key !== "string" || !key.startsWith("drafts ")) continue;
      const release = await acquire_lock(this.#locks, lock_of(key.slice("drafts ".length)), {
        ifAvailable: true,
      });
      if (release === undefined) continue;
      releases.set(key.slice("drafts ".length), release);
      this.#left.set(key, (await this.#get<Drafts>(key)) ?? ["", NONE]);
    }
    for (const key of keys.result) {
      const slot = typeof key === "string" && /^(?:outbox|changes) (\d+)$/.exec(key)?.[1];
      if (!slot || Number(slot) === this.#slot) continue;
      // For a slot's second key, this fails because this tab has the lock.
      const release =
        releases.get(slot) ?? (await acquire_lock(this.#locks, lock_of(slot), { ifAvailable: true }));
      releases.delete(slot);
      if (release === undefined) continue;
      const outbox = (await this.#get<Bytes>(`outbox ${slot}`)) ?? NONE;
      const changes = (await this.#get<Bytes>(`changes ${slot}`)) ?? NONE;
      if (adopt(outbox, changes)) this.#taken_over.push({ slot, release });
      else release();
    }
    for (const release of releases.values()) release();
  }
}

/** Identifies a token's account. In every server version, a token starts with a 16-byte cluster ID and account ID. */
export const account_of = (token: Bytes) => String(token.subarray(0, 32));

const draft_prefix = (token: Bytes) => `draft ${account_of(token)} `;
const is_draft_key = (key: unknown): key is string => typeof key === "string" && key.startsWith("draft ");

function delete_outbox(store: IDBObjectStore, slot: string): void {
  store.delete(`outbox ${slot}`);
  store.delete(`changes ${slot}`);
}

const lock_of = (slot: number | string) => `chatty page ${String(slot)}`;

/** Takes the slot that this tab had before a reload, or else the first free one. */
async function take_slot(locks: LockManager, page: StorageEnv["page"]): Promise<number> {
  const before = page.getItem("chatty place");
  if (before !== null) {
    const signal = AbortSignal.timeout(RELOAD_MS);
    // This fails in a duplicated tab, because the original still holds the slot.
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
