/**
 * A session as a person sees it: the machine in wasm, with this browser's connections, timers and storage.
 *
 * A face draws `show()` after each `onChange`, says with `act()` what the person does, and keeps nothing of its own.
 */

import { Machine, type Step } from "../../machine/chatty_page.js";
import { browser, type Tab } from "./browser-env.js";
import { Doors } from "./connections.js";
import { Kept } from "./storage.js";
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
export interface Coming extends Partial<Visitor> {
  /** For the account of that name. Without it, a person who has no account here becomes a guest. */
  password?: string;
  /** The secret of a reset link. `password` is then the new password. */
  reset?: string;
}

/** Why the user has to log in: their token was revoked, they can't be a guest, or the name that they chose is taken. */
export type Lock = "locked" | "refused" | "name_taken";

/** How long the first visit waits to hear of the other servers; later ones know them. A phone far from its mast takes
 *  seconds, and without them it could go nowhere when this server dies. */
const PAGES_MS = 5000;
/** A browser that does not open its storage by then keeps nothing. A cheap phone that just woke up takes seconds, and
 *  whoever is not waited for comes in as somebody new. */
const STORAGE_MS = 10_000;

export class Session {
  readonly #tab: Tab;
  readonly #doors: Doors;
  readonly #changes = new Set<() => void>();
  readonly #calls = new Set<(call: ChatNotification) => void>();
  readonly #locks = new Set<(why: string, lock: Lock) => void>();
  #kept: Kept | undefined;
  #machine!: Machine;
  #token: Uint8Array<ArrayBuffer> = new Uint8Array();
  #pages: string[] = [];
  #coming: Coming = {};
  #timer: ReturnType<typeof setTimeout> | undefined;
  #is_drawing = false;
  #allows_guests = false;
  /** Whether nobody sees this page. A machine that replaces another one has to be told. */
  #is_hidden = false;

  private constructor(tab: Tab) {
    this.#tab = tab;
    this.#doors = new Doors(
      {
        connected: (conn) => {
          this.#drive((machine, now) => {
            machine.connected(now, conn);
          });
        },
        disconnected: (conn, why) => {
          this.#drive((machine, now) => {
            machine.disconnected(now, conn, why);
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
  static async open(coming: Coming = {}, tab?: Tab): Promise<Session> {
    const session = new Session(tab ?? (await browser()));
    session.#coming = coming;
    await session.#begin();
    return session;
  }

  /** Comes in another way, after a session that is over. */
  async come(coming: Coming): Promise<void> {
    this.#coming = coming;
    await this.#begin_again();
  }

  /** Ends the session, and forgets here whose it was. An account without a password is lost by that. */
  async forget(): Promise<void> {
    this.act("quit");
    const kept = this.#kept;
    this.#kept = undefined;
    await kept?.forget();
  }

  /** The person did something. */
  act(act: Action): void {
    this.#drive((machine, now) => {
      machine.act(now, JSON.stringify(act));
    });
  }

  /** What is on the screen. */
  show(look: Viewport): Snapshot {
    return JSON.parse(this.#machine.show(JSON.stringify(look))) as Snapshot;
  }

  /** What was settled, or looked at, beside the conversations. */
  affairs(): AccountState {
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
    this.#changes.add(then);
    return () => this.#changes.delete(then);
  }

  /** Calls back when somebody calls in a conversation that is not seen. Returns what ends that. */
  onCall(then: (call: ChatNotification) => void): () => void {
    this.#calls.add(then);
    return () => this.#calls.delete(then);
  }

  /**
   * Calls back when this person is not let in. The account wants its password, because it has a new one or this browser
   * was logged out. Or there is no account here, and guests are not let in. Returns what ends that.
   */
  onLocked(then: (why: string, lock: Lock) => void): () => void {
    this.#locks.add(then);
    return () => this.#locks.delete(then);
  }

  async #begin(): Promise<void> {
    this.#kept = await this.#open_storage();
    const told = this.#learn_pages();
    const known = this.#kept?.pages ?? [];
    const others = known.length > 0 ? known : await told;
    this.#token = (await this.#kept?.token()) ?? new Uint8Array();
    this.#begin_at([this.#tab.origin, ...others.filter((page) => page !== this.#tab.origin)]);
    this.#tab.watch({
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
      called: (conv) => {
        this.act({ open: conv });
      },
    });
  }

  #begin_at(pages: string[]): void {
    const drafts = this.#kept?.drafts_of(this.#token) ?? new Uint8Array();
    const left = this.#kept?.left;
    const { name = "", link = "", device = "", checks_name = false, password, reset } = this.#coming;
    // The password is used once. The link is kept until a server has let its person in.
    this.#coming = { name, link, device, checks_name };
    const visitor = JSON.stringify(this.#coming);
    this.#machine = new Machine(pages, this.#tab.seed(), this.#token, drafts, left, visitor);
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

  async #begin_again(): Promise<void> {
    this.#doors.hang_up_all();
    await this.#kept?.read();
    this.#begin_at(this.#pages);
  }

  async #open_storage(): Promise<Kept | undefined> {
    const told = {
      kept: (batch: number) => {
        this.#drive((machine, now) => {
          machine.kept(now, batch);
        });
      },
      unkept: (why: string) => {
        this.#drive((machine, now) => {
          machine.unkept(now, why);
        });
      },
    };
    const late = new Promise<undefined>((resolve) => setTimeout(resolve, STORAGE_MS));
    // A private window may keep nothing. Then its person is a guest for as long as it is open.
    return Promise.race([Kept.open(this.#tab, told), late]).catch(() => undefined);
  }

  /** Asks this page's server for the pages of all; the result is empty if it is gone. */
  async #learn_pages(): Promise<string[]> {
    try {
      const signal = AbortSignal.timeout(PAGES_MS);
      const answer = await this.#tab.fetch(`${this.#tab.origin}/cluster.json`, { signal });
      const { pages, guests } = (await answer.json()) as { pages: string[]; guests?: string };
      this.#allows_guests = guests !== "no";
      this.#kept?.keep_pages(pages);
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
      if (error instanceof WebAssembly.RuntimeError) this.#tab.begin_anew();
      throw error;
    }
  }

  #turn(happens: (machine: Machine, now: number) => void): void {
    happens(this.#machine, performance.now());
    for (let step = this.#machine.poll(); step !== undefined; step = this.#machine.poll()) {
      this.#carry_out(step);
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

  #carry_out(step: Step): void {
    switch (step[0]) {
      case "dial":
        this.#doors.dial(step[1], step[2]);
        break;
      case "send":
        this.#doors.send(step[1], step[2]);
        break;
      case "hang_up":
        this.#doors.hang_up(step[1]);
        break;
      case "keep_drafts":
        this.#kept?.keep_drafts(step[1]);
        break;
      case "keep_outbox":
        this.#kept?.keep_outbox(step[1], step[2]);
        break;
      case "keep_token": {
        const is_new = this.#token.length === 0;
        this.#token = step[1];
        this.#kept?.keep_token(step[1]);
        // Somebody who had to log in again may have left drafts. Only now it is known that they are his.
        if (is_new && this.#kept?.drafts_of(step[1]).length) void this.#begin_again();
        else this.#coming.link = "";
        break;
      }
      case "changed":
        this.#change();
        break;
      case "call": {
        const call = JSON.parse(step[1]) as ChatNotification;
        for (const then of this.#calls) then(call);
        break;
      }
      case "ended":
        if (step[1] === "stranger") void this.#begin_as_guest();
        else if (step[1] === "locked") void this.#unlock(step[2]);
        else if (step[1] !== "goodbye" && this.#token.length === 0) this.#lock(step[2], step[1]);
        break;
    }
  }

  /** Another cluster was at this address before, as happens on loopback: its account is of no use here. */
  async #begin_as_guest(): Promise<void> {
    const refused = this.#token;
    if (refused.length === 0) return;
    this.#kept?.forget_outbox();
    this.#token = (await this.#kept?.token(refused)) ?? new Uint8Array();
    this.#begin_at(this.#pages);
  }

  async #unlock(why: string): Promise<void> {
    const renewed = await this.#kept?.renewed(this.#token);
    this.#token = renewed ?? new Uint8Array();
    if (renewed !== undefined) await this.#begin_again();
    else this.#lock(why, "locked");
  }

  #lock(why: string, lock: Lock): void {
    for (const then of this.#locks) then(why, lock);
  }

  /** This page may be gone in a moment. */
  #save(): void {
    this.#drive((machine, now) => {
      machine.ends(now);
    });
    this.#kept?.write();
  }

  #change(): void {
    if (this.#is_drawing) return;
    this.#is_drawing = true;
    this.#tab.next_picture(() => {
      this.#is_drawing = false;
      for (const then of this.#changes) then();
    });
  }
}
