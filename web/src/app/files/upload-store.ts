// Keeps the files of unfinished uploads in IndexedDB, so that they continue after a reload. Without storage an upload
// still works, but ends with its tab.

import { Database, UPLOADS_DATABASE } from "../../session/database";
import type { Prepared } from "./prepare";

export interface StoredUpload extends Prepared {
  /** The links to its messages. The same file can be sent more than once. */
  links: string[];
}

/** A file is dropped after this long, for example if its sender has lost access to the room. */
const KEEP_MS = 7 * 24 * 3_600_000;

const FILE = "file ";
/** The links have a key of their own, so that saving them doesn't write the file again. */
const LINKS = "links ";

/** Its keys are the files' hashes. */
export class UploadStore {
  readonly #database = Promise.resolve()
    .then(() => Database.open(indexedDB, UPLOADS_DATABASE))
    .catch(() => undefined);

  async hashes(): Promise<string[]> {
    const keys = (await this.#transact("readonly", (store) => store.getAllKeys()))?.result ?? [];
    return keys.flatMap((key) =>
      typeof key === "string" && key.startsWith(FILE) ? key.slice(FILE.length) : [],
    );
  }

  async get(hash: string): Promise<StoredUpload | undefined> {
    const found = await this.#transact("readonly", (store) => ({
      prepared: store.get(FILE + hash) as IDBRequest<(Prepared & { savedAt: number }) | undefined>,
      links: store.get(LINKS + hash) as IDBRequest<string[] | undefined>,
    }));
    const prepared = found?.prepared.result;
    if (!prepared) return undefined;
    if (Date.now() - prepared.savedAt < KEEP_MS) return { ...prepared, links: found.links.result ?? [] };
    this.remove(hash);
    return undefined;
  }

  add(prepared: Prepared): void {
    void this.#transact("readwrite", (store) =>
      store.put({ ...prepared, savedAt: Date.now() }, FILE + prepared.file.hash),
    );
  }

  setLinks(hash: string, links: string[]): void {
    void this.#transact("readwrite", (store) => store.put(links, LINKS + hash));
  }

  remove(hash: string): void {
    void this.#transact("readwrite", (store) => [FILE, LINKS].map((prefix) => store.delete(prefix + hash)));
  }

  /** Resolves to undefined if storage is unavailable or full. */
  async #transact<T>(mode: IDBTransactionMode, work: (store: IDBObjectStore) => T): Promise<T | undefined> {
    return (await this.#database)?.transact_or_retry(mode, work).catch(() => undefined);
  }
}
