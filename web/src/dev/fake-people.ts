// Profiles, the directory and custom emoji for the fake session. Like the view, it returns only whom the UI has asked for.

import type { CustomEmoji, PeopleAction, PeopleChange, PeopleState, Profile, RequestStatus } from "../types";

const PAGE = 50;
const CREW = ["bosun", "cook", "engineer", "mate", "radio", "skipper"];

export class FakePeople {
  emoji: CustomEmoji[] = [];
  isSupported = true;
  /** If not empty, changes are refused with this reason. */
  refusal = "";
  /** The changes that the UI sent, in order. */
  readonly changes: PeopleChange[] = [];
  /** Whom the UI shows. */
  shown: { accounts: string[]; nicks: string[] } = { accounts: [], nicks: [] };
  readonly #session: { me: string; changed: () => void };
  readonly #profiles = new Map(CREW.map((nick) => [nick, blank(nick)]));
  readonly #blocked = new Set<string>();
  /** How many results each open search has loaded. */
  #searches = new Map<string, number>();
  #change: RequestStatus = "idle";

  constructor(session: { me: string; changed: () => void }) {
    this.#session = session;
  }

  /** Changes or adds the profile of `account-NICK`. */
  set(nick: string, fields: Partial<Profile>): void {
    this.#profiles.set(nick, { ...(this.#profiles.get(nick) ?? blank(nick)), ...fields });
    this.#session.changed();
  }

  /** Gives the crew full names, and adds someone who is in none of the user's conversations. */
  addNames(): void {
    const status = { emoji: "🌴", text: "Back on Monday", expires_ms: null };
    this.set("bosun", { name: "Bob Okafor", time_zone: "Europe/London" });
    this.set("cook", { name: "Cid Moreau", title: "Chief cook", time_zone: "Asia/Tokyo", status });
    this.set("skipper", { name: "Ann Lee", title: "Captain" });
    this.set("radio", { name: "Dana Weiß" });
    this.set("pilot", { name: "Eva Núñez", title: "Harbour pilot", is_online: false });
  }

  act(action: PeopleAction): void {
    const loaded = (query: string): number => this.#searches.get(query) ?? PAGE;
    if ("show" in action) this.shown = action.show;
    else if ("search" in action)
      this.#searches = new Map(action.search.map((query) => [query, loaded(query)]));
    else if ("search_more" in action) {
      this.#searches.set(action.search_more, loaded(action.search_more) + PAGE);
      this.#session.changed();
    } else {
      this.changes.push(action.change);
      this.#change = "pending";
      setTimeout(() => {
        if (!this.refusal) this.#apply(action.change);
        this.#change = this.refusal ? { failed: this.refusal } : "done";
        this.#session.changed();
      });
    }
  }

  state(): PeopleState {
    const all = [...this.#profiles.values()];
    const { accounts, nicks } = this.shown;
    const searches = [...this.#searches].map(([query, count]) => {
      const found = all.filter(({ name, nick, title }) =>
        ` ${name} ${nick} ${title}`.toLowerCase().includes(` ${query.toLowerCase()}`),
      );
      return {
        query,
        people: found.slice(0, count),
        has_more: found.length > count,
        status: "done" as const,
      };
    });
    return structuredClone({
      is_supported: this.isSupported,
      me: { ...(this.#profiles.get("bosun") ?? blank("bosun")), nick: this.#session.me },
      profiles: all.filter(({ account, nick }) => accounts.includes(account) || nicks.includes(nick)),
      searches,
      blocked: [...this.#blocked],
      emoji: this.emoji,
      image_ticket: "ticket",
      change: this.#change,
    });
  }

  #apply(change: PeopleChange): void {
    if ("update_profile" in change)
      this.set(
        "bosun",
        Object.fromEntries(Object.entries(change.update_profile).filter(([, value]) => value !== null)),
      );
    else if ("set_nick" in change) this.#session.me = change.set_nick;
    else if ("set_status" in change) this.set("bosun", { status: change.set_status });
    else if ("set_photo" in change) this.set("bosun", { photo: change.set_photo && "photo-bosun" });
    else if ("set_blocked" in change)
      this.#blocked[change.set_blocked[1] ? "add" : "delete"](change.set_blocked[0]);
    else if ("remove_emoji" in change)
      this.emoji = this.emoji.filter(({ name }) => name !== change.remove_emoji);
    else
      this.emoji.push({ name: change.add_emoji[0], image: `emoji-${change.add_emoji[0]}`, can_remove: true });
  }
}

function blank(nick: string): Profile {
  const texts = { account: `account-${nick}`, nick, name: "", title: "", time_zone: "" };
  return {
    ...texts,
    status: null,
    photo: null,
    is_name_ambiguous: false,
    is_imported: false,
    is_online: true,
    is_deleted: false,
  };
}
