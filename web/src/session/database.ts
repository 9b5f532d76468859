/** An IndexedDB store. Safari closes connections of its own accord, so this one can be reopened. */

const STORE = "kept";
/** The database of unfinished uploads. It is separate, so that writing a large file doesn't delay the outbox. */
export const UPLOADS_DATABASE = "chatty uploads";

export class Database {
  readonly #factory: IDBFactory;
  readonly #name: string;
  #connection: IDBDatabase;
  #reopening: Promise<boolean> | undefined;

  private constructor(factory: IDBFactory, name: string, connection: IDBDatabase) {
    this.#factory = factory;
    this.#name = name;
    this.#connection = connection;
  }

  /** Fails if the browser offers no storage. */
  static async open(factory: IDBFactory, name = "chatty"): Promise<Database> {
    return new Database(factory, name, await connect(factory, name));
  }

  /** Runs `work` on a connection of its own, because one that stays open would block the database's deletion. */
  static async with<T>(
    factory: IDBFactory,
    name: string | undefined,
    work: (database: Database) => Promise<T>,
  ): Promise<T> {
    const database = await Database.open(factory, name);
    try {
      return await work(database);
    } finally {
      database.close();
    }
  }

  close(): void {
    this.#connection.close();
  }

  /** Replaces the connection after a failure. Resolves to whether that worked. */
  reopen(): Promise<boolean> {
    const replace = (connection: IDBDatabase) => {
      // Transactions that have started still finish.
      this.#connection.close();
      this.#connection = connection;
      return true;
    };
    this.#reopening ??= connect(this.#factory, this.#name)
      .then(replace, () => false)
      .finally(() => (this.#reopening = undefined));
    return this.#reopening;
  }

  /**
   * Runs `work` in a transaction, before returning, and resolves to its result once the transaction is committed.
   *
   * A relaxed write survives a killed browser. Only a power cut may lose it, and waiting for the disk would delay every
   * message.
   */
  transact<T>(
    mode: IDBTransactionMode,
    work: (store: IDBObjectStore) => T,
    durability: IDBTransactionDurability = "relaxed",
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const transaction = this.#connection.transaction(STORE, mode, { durability });
      const result = work(transaction.objectStore(STORE));
      transaction.oncomplete = () => {
        resolve(result);
      };
      transaction.onabort = () => {
        reject(transaction.error ?? new Error("the transaction was aborted"));
      };
    });
  }

  /** Like `transact`, but tries once more on a new connection if it fails. */
  async transact_or_retry<T>(
    mode: IDBTransactionMode,
    work: (store: IDBObjectStore) => T,
    durability?: IDBTransactionDurability,
  ): Promise<T> {
    try {
      return await this.transact(mode, work, durability);
    } catch (error) {
      if (!(await this.reopen())) throw error;
      return this.transact(mode, work, durability);
    }
  }
}

function connect(factory: IDBFactory, name: string): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const opening = factory.open(name, 1);
    opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
    opening.onsuccess = () => {
      resolve(opening.result);
    };
    opening.onerror = () => {
      reject(opening.error ?? new Error("the database can't be opened"));
    };
  });
}
