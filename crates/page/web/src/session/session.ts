/**
 * A session as a person sees it: the machine in wasm, with this browser's connections, timers and storage.
 *
 * A face draws `show()` after each `onChange`, says with `act()` what the person does, and keeps nothing of its own.
 */

import { Machine, type Step } from "../../machine/chatty_page.js";
import { browser, type BrowserEnv } from "./browser-env.js";
import { Connections } from "./connections.js";
import { SessionStore } from "./storage.js";
import type {
  AccountAction,
  Action,
  AccountState,
  ChatNotification,
  Viewport,
  Snapshot,
  Visitor,
} from "../types.js";

export type * from "../types.js";

/** How somebody comes in. */
export interface SignIn extends Partial<Visitor> {
  /** For the account of that name. Without it, a person who has no account here becomes a guest. */
  password?: string;
  /** The secret of a reset link. `password` is then the new password. */
  reset?: string;
}

/** Why the user has to log in: their token was revoked, they can't be a guest, or the name that they chose is taken. */
export type LoginReason = "locked" | "refused" | "name_taken";

/** How long the first visit waits to hear of the other servers; later ones know them. A phone far from its mast takes
 *  seconds, and without them it could go nowhere when this server dies. */
const PAGES_MS = 5000;
/** A browser that does not open its storage by then keeps nothing. A cheap phone that just woke up takes seconds, and
 *  whoever is not waited for comes in as somebody new. */
const STORAGE_MS = 10_000;

export class Session {
  readonly #env: BrowserEnv;
  readonly #connections: Connections;
  readonly #change_listeners = new Set<() => void>();
  readonly #notification_listeners = new Set<(call: ChatNotification) => void>();
  readonly #login_listeners = new Set<(reason: string, lock: LoginReason) => void>();
  #store: SessionStore | undefined;
  #machine!: Machine;
  #token: Uint8Array<ArrayBuffer> = new Uint8Array();
  #pages: string[] = [];
  #sign_in: SignIn = {};
  #timer: ReturnType<typeof setTimeout> | undefined;
  #is_drawing = false;
  #allows_guests = false;
  /** Whether nobody sees this page. A machine that replaces another one has to be told. */
  #is_hidden = false;

  private constructor(tab: BrowserEnv) {
    this.#env = tab;
    this.#connections = new Connections(
      {
        connected: (conn) => {
          this.#drive((machine, now) => {
            machine.connected(now, conn);
          });
        },
        disconnected: (conn, reason) => {
          this.#drive((machine, now) => {
            machine.disconnected(now, conn, reason);
          });
        },
        message: (conn, bytes) => {
          this.#drive((machine, now) => {
            machine.bytes_in(now, conn, bytes);
          });
        },
      },
      tab,
    );
  }

  /** Finds the account that is kept here, or comes in like this. What was kept is shown at once, without any server. */
  static async open(options: SignIn = {}, tab?: BrowserEnv): Promise<Session> {
    const session = new Session(tab ?? (await browser()));
    session.#sign_in = options;
    await session.#start();
    return session;
  }

  /** Comes in another way, after a session that is over. */
  async signIn(options: SignIn): Promise<void> {
    this.#sign_in = options;
    await this.#restart();
  }

  /** Ends the session, and forgets here whose it was. An account without a password is lost by that. */
  async forget(): Promise<void> {
    this.act("quit");
    const kept = this.#store;
    this.#store = undefined;
    await kept?.forget();
  }

  /** The person did something. */
  act(act: Action): void {
    this.#drive((machine, now) => {
      machine.act(now, JSON.stringify(act));
    });
  }

  /** What is on the screen. */
  show(viewport: Viewport): Snapshot {
    return JSON.parse(this.#machine.show(JSON.stringify(viewport))) as Snapshot;
  }

  /** What was settled, or looked at, beside the conversations. */
  accountState(): AccountState {
    return JSON.parse(this.#machine.affairs()) as AccountState;
  }

  /** Whether people without an invitation can join at this address. False while that is unknown. */
  allowsGuests(): boolean {
    return this.#allows_guests;
  }

  /** What the word before the cursor may become. */
  complete(before: string): string[] {
    return this.#machine.complete(before);
  }

  /** Calls back when something on the screen has changed, at most once for each picture. Returns what ends that. */
  onChange(then: () => void): () => void {
    this.#change_listeners.add(then);
    return () => this.#change_listeners.delete(then);
  }

  /** Calls back when somebody calls in a conversation that is not seen. Returns what ends that. */
  onNotification(then: (call: ChatNotification) => void): () => void {
    this.#notification_listeners.add(then);
    return () => this.#notification_listeners.delete(then);
  }

  /**
   * Calls back when this person is not let in. The account wants its password, because it has a new one or this browser
   * was logged out. Or there is no account here, and guests are not let in. Returns what ends that.
   */
  onLoginRequired(then: (reason: string, lock: LoginReason) => void): () => void {
    this.#login_listeners.add(then);
    return () => this.#login_listeners.delete(then);
  }

  async #start(): Promise<void> {
    this.#store = await this.#open_storage();
    const callbacks = this.#fetch_pages();
    const known = this.#store?.pages ?? [];
    const others = known.length > 0 ? known : await callbacks;
    this.#token = (await this.#store?.token()) ?? new Uint8Array();
    this.#start_with([this.#env.origin, ...others.filter((page) => page !== this.#env.origin)]);
    this.#env.watch({
      seen: () => {
        this.#is_hidden = false;
        this.#drive((machine, now) => {
          machine.seen(now);
        });
      },
      hidden: () => {
        this.#is_hidden = true;
        this.#drive((machine, now) => {
          machine.hidden(now);
        });
        this.#save();
      },
      woke: () => {
        this.#drive((machine, now) => {
          machine.woke(now);
        });
      },
      ends: () => {
        this.#save();
      },
      notification_clicked: (conversation) => {
        this.act({ open: conversation });
      },
    });
  }

  #start_with(pages: string[]): void {
    const drafts = this.#store?.drafts_of(this.#token) ?? new Uint8Array();
    const unsent = this.#store?.unsent;
    const { name = "", link = "", device = "", checks_name = false, password, reset } = this.#sign_in;
    // The password is used once. The link is kept until a server has let its person in.
    this.#sign_in = { name, link, device, checks_name };
    const visitor = JSON.stringify(this.#sign_in);
    this.#machine = new Machine(pages, this.#env.seed(), this.#token, drafts, unsent, visitor);
    this.#pages = pages;
    this.#drive((machine, now) => {
      if (this.#is_hidden) machine.hidden(now);
      if (password !== undefined) {
        const account: AccountAction =
          reset === undefined ? { log_in: [name, password] } : { reset_password: [reset, password] };
        machine.act(now, JSON.stringify({ account } satisfies Action));
      }
      machine.timeout(now);
    });
  }

  async #restart(): Promise<void> {
    this.#connections.hang_up_all();
    await this.#store?.read();
    this.#start_with(this.#pages);
  }

  async #open_storage(): Promise<SessionStore | undefined> {
    const callbacks = {
      kept: (batch: number) => {
        this.#drive((machine, now) => {
          machine.kept(now, batch);
        });
      },
      unkept: (reason: string) => {
        this.#drive((machine, now) => {
          machine.unkept(now, reason);
        });
      },
    };
    const late = new Promise<undefined>((resolve) => setTimeout(resolve, STORAGE_MS));
    // A private window may keep nothing. Then its person is a guest for as long as it is open.
    return Promise.race([SessionStore.open(this.#env, callbacks), late]).catch(() => undefined);
  }

  /** Asks this page's server for the pages of all; the result is empty if it is gone. */
  async #fetch_pages(): Promise<string[]> {
    try {
      const signal = AbortSignal.timeout(PAGES_MS);
      const answer = await this.#env.fetch(`${this.#env.origin}/cluster.json`, { signal });
      const { pages, guests } = (await answer.json()) as { pages: string[]; guests?: string };
      this.#allows_guests = guests !== "no";
      this.#store?.save_pages(pages);
      return pages;
    } catch {
      return [];
    }
  }

  /** Lets something happen to the machine, and does what it says. If the machine fails, the page begins anew. */
  #drive(happens: (machine: Machine, now: number) => void): void {
    try {
      this.#turn(happens);
    } catch (error) {
      if (error instanceof WebAssembly.RuntimeError) this.#env.restart();
      throw error;
    }
  }

  #turn(happens: (machine: Machine, now: number) => void): void {
    happens(this.#machine, performance.now());
    for (let step = this.#machine.poll(); step !== undefined; step = this.#machine.poll()) {
      this.#execute(step);
    }
    clearTimeout(this.#timer);
    const at = this.#machine.next_deadline();
    if (at === undefined) return;
    const is_due = () => {
      this.#drive((machine, now) => {
        machine.timeout(now);
      });
    };
    this.#timer = setTimeout(is_due, Math.max(0, Math.ceil(at - performance.now())));
  }

  #execute(step: Step): void {
    switch (step[0]) {
      case "dial":
        this.#connections.dial(step[1], step[2]);
        break;
      case "send":
        this.#connections.send(step[1], step[2]);
        break;
      case "hang_up":
        this.#connections.hang_up(step[1]);
        break;
      case "keep_drafts":
        this.#store?.save_drafts(step[1]);
        break;
      case "keep_outbox":
        this.#store?.save_outbox(step[1], step[2]);
        break;
      case "keep_token": {
        const is_new = this.#token.length === 0;
        this.#token = step[1];
        this.#store?.save_token(step[1]);
        // Somebody who had to log in again may have left drafts. Only now it is known that they are his.
        if (is_new && this.#store?.drafts_of(step[1]).length) void this.#restart();
        else this.#sign_in.link = "";
        break;
      }
      case "changed":
        this.#change();
        break;
      case "call": {
        const call = JSON.parse(step[1]) as ChatNotification;
        for (const then of this.#notification_listeners) then(call);
        break;
      }
      case "ended":
        if (step[1] === "stranger") void this.#restart_as_guest();
        else if (step[1] === "locked") void this.#renew_token(step[2]);
        else if (step[1] !== "goodbye" && this.#token.length === 0) this.#require_login(step[2], step[1]);
        break;
    }
  }

  /** Another cluster was at this address before, as happens on loopback: its account is of no use here. */
  async #restart_as_guest(): Promise<void> {
    const refused = this.#token;
    if (refused.length === 0) return;
    this.#store?.forget_outbox();
    this.#token = (await this.#store?.token(refused)) ?? new Uint8Array();
    this.#start_with(this.#pages);
  }

  async #renew_token(reason: string): Promise<void> {
    const renewed = await this.#store?.renewed(this.#token);
    this.#token = renewed ?? new Uint8Array();
    if (renewed !== undefined) await this.#restart();
    else this.#require_login(reason, "locked");
  }

  #require_login(reason: string, lock: LoginReason): void {
    for (const then of this.#login_listeners) then(reason, lock);
  }

  /** This page may be gone in a moment. */
  #save(): void {
    this.#drive((machine, now) => {
      machine.ends(now);
    });
    this.#store?.write();
  }

  #change(): void {
    if (this.#is_drawing) return;
    this.#is_drawing = true;
    this.#env.next_frame(() => {
      this.#is_drawing = false;
      for (const then of this.#change_listeners) then();
    });
  }
}
