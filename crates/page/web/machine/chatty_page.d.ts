/* tslint:disable */
/* eslint-disable */

/** What a page does next; the numbers are of connections, and of versions of the outbox. */
export type Step =
| ["dial", number, string]
| ["send", number, Uint8Array<ArrayBuffer>]
| ["hang_up", number]
| ["keep_drafts", Uint8Array<ArrayBuffer>]
| ["keep_outbox", number, Uint8Array<ArrayBuffer>]
| ["keep_token", Uint8Array<ArrayBuffer>]
| ["changed"]
| ["call", string]
| ["ended", "goodbye" | "refused" | "stranger" | "locked" | "name_taken", string];



/**
 * See the module.
 */
export class Machine {
    free(): void;
    [Symbol.dispose](): void;
    /**
     * The person did something: an `Action` as JSON.
     *
     * # Errors
     * It is none.
     */
    act(now_ms: number, json: string): void;
    /**
     * The person's `AccountState` as JSON.
     *
     * # Errors
     * None that plain data could have.
     */
    affairs(): string;
    /**
     * A message came.
     */
    bytes_in(now_ms: number, conn: number, bytes: Uint8Array | number[]): void;
    /**
     * What the word before the cursor may become.
     */
    complete(before: string): string[];
    /**
     * A connection is open.
     */
    connected(now_ms: number, conn: number): void;
    /**
     * A connection is gone, or came to nothing.
     */
    disconnected(now_ms: number, conn: number, why: string): void;
    /**
     * This page may be gone in a moment.
     */
    ends(now_ms: number): void;
    /**
     * Nobody can.
     */
    hidden(now_ms: number): void;
    /**
     * The outbox is kept up to that version.
     */
    kept(now_ms: number, batch: number): void;
    /**
     * See [`Config`]. Without `left` nothing is kept. The visitor is a `Visitor` as JSON.
     *
     * # Errors
     * It is none.
     */
    constructor(pages: string[], seed: bigint, token: Uint8Array | number[], drafts: Uint8Array | number[], left: Uint8Array[] | null | undefined, visitor: string);
    /**
     * When to call [`Self::timeout`].
     */
    next_deadline(): number | undefined;
    /**
     * What to do next.
     */
    poll(): Step | undefined;
    /**
     * Somebody can see this page from now on.
     */
    seen(now_ms: number): void;
    /**
     * A `Snapshot` for a `Viewport`, both as JSON.
     *
     * # Errors
     * It is none.
     */
    show(json: string): string;
    /**
     * The time of [`Self::next_deadline`] has come.
     */
    timeout(now_ms: number): void;
    /**
     * It cannot be kept any more.
     */
    unkept(now_ms: number, why: string): void;
    /**
     * This computer slept, or is in another network.
     */
    woke(now_ms: number): void;
}

export type InitInput = RequestInfo | URL | Response | BufferSource | WebAssembly.Module;

export interface InitOutput {
    readonly memory: WebAssembly.Memory;
    readonly __wbg_machine_free: (a: number, b: number) => void;
    readonly machine_act: (a: number, b: number, c: number, d: number) => [number, number];
    readonly machine_affairs: (a: number) => [number, number, number, number];
    readonly machine_bytes_in: (a: number, b: number, c: number, d: number, e: number) => void;
    readonly machine_complete: (a: number, b: number, c: number) => [number, number];
    readonly machine_connected: (a: number, b: number, c: number) => void;
    readonly machine_disconnected: (a: number, b: number, c: number, d: number, e: number) => void;
    readonly machine_ends: (a: number, b: number) => void;
    readonly machine_hidden: (a: number, b: number) => void;
    readonly machine_kept: (a: number, b: number, c: number) => void;
    readonly machine_new: (a: number, b: number, c: bigint, d: number, e: number, f: number, g: number, h: number, i: number, j: number, k: number) => [number, number, number];
    readonly machine_next_deadline: (a: number) => [number, number];
    readonly machine_poll: (a: number) => any;
    readonly machine_seen: (a: number, b: number) => void;
    readonly machine_show: (a: number, b: number, c: number) => [number, number, number, number];
    readonly machine_timeout: (a: number, b: number) => void;
    readonly machine_unkept: (a: number, b: number, c: number, d: number) => void;
    readonly machine_woke: (a: number, b: number) => void;
    readonly __wbindgen_malloc: (a: number, b: number) => number;
    readonly __wbindgen_realloc: (a: number, b: number, c: number, d: number) => number;
    readonly __wbindgen_free: (a: number, b: number, c: number) => void;
    readonly __wbindgen_externrefs: WebAssembly.Table;
    readonly __externref_table_dealloc: (a: number) => void;
    readonly __externref_drop_slice: (a: number, b: number) => void;
    readonly __externref_table_alloc: () => number;
    readonly __wbindgen_start: () => void;
}

export type SyncInitInput = BufferSource | WebAssembly.Module;

/**
 * Instantiates the given `module`, which can either be bytes or
 * a precompiled `WebAssembly.Module`.
 *
 * @param {{ module: SyncInitInput }} module - Passing `SyncInitInput` directly is deprecated.
 *
 * @returns {InitOutput}
 */
export function initSync(module: { module: SyncInitInput } | SyncInitInput): InitOutput;

/**
 * If `module_or_path` is {RequestInfo} or {URL}, makes a request and
 * for everything else, calls `WebAssembly.instantiate` directly.
 *
 * @param {{ module_or_path: InitInput | Promise<InitInput> }} module_or_path - Passing `InitInput` directly is deprecated.
 *
 * @returns {Promise<InitOutput>}
 */
export default function __wbg_init (module_or_path?: { module_or_path: InitInput | Promise<InitInput> } | InitInput | Promise<InitInput>): Promise<InitOutput>;
