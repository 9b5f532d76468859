// The administration area's accounts, settings and audit log, for the fake session.

import type { AccountAction, AccountState, AuditItem, ChatSetting, ManagedUser } from "../types";
import { users } from "./account-fixtures";
import { MINUTE, NOW } from "./conversation-fixtures";

const AUDIT_PAGE = 3;

const DETAILS: Record<string, Partial<ManagedUser>> = {
  bosun: { role: "owner", has_second_factor: true },
  radio: { role: "administrator", is_linked: true, is_provider_admin: true },
  skipper: { role: "inviter" },
  stowaway: { is_suspended: true },
};

const accounts = (): ManagedUser[] =>
  users().map(({ account, nick, presence, is_registered }) => ({
    ...{ account, nick, presence },
    full_name: "",
    role: "member",
    is_guest: !is_registered,
    is_linked: false,
    is_provider_admin: false,
    is_login_expired: false,
    has_second_factor: false,
    is_suspended: false,
    ...DETAILS[nick],
  }));

const settings = (): ChatSetting[] =>
  (
    [
      ["guests", "Anyone can join", "yes", false],
      ["require_second_factor", "Require a second factor", "no", true],
      ["retention.days", "Days to keep messages", "0", true],
      ["limits.rooms_founded", "Rooms per person", "100", false],
    ] as const
  ).map(([key, label, fallback, is_owner_only]) => ({
    ...{ key, label, is_owner_only },
    description: "It applies to the whole ship.",
    is_switch: Number.isNaN(Number(fallback)),
    value: null,
    default: fallback,
  }));

const AUDIT: AuditItem[] = (
  [
    ["radio", "moderation", "radio suspended stowaway", "<b>no ticket</b>"],
    ["bosun", "roles", "bosun allowed skipper to invite people", ""],
    [null, "data", "A server operator started a backup", ""],
    ["bosun", "moderation", "bosun banned cook from #deck", ""],
  ] as const
).map(([nick, category, text, detail], nth) => ({
  ...{ category, text, detail },
  id: String(nth),
  at_ms: NOW - nth * 600 * MINUTE,
  actor: nick && { account: `account-${nick}`, nick, is_me: false, tag: null },
  until_ms: nth === 0 ? NOW + 3000 * MINUTE : null,
}));

export class FakeAdmin {
  /** If not empty, changes are refused with this reason. */
  refusal = "";
  #accounts = accounts();
  #older: AuditItem[] = [];

  /** Returns whether the action was one of the area's. */
  handle(action: AccountAction, state: AccountState): boolean {
    if (action === "load_settings") state.settings = settings();
    else if (action === "load_older_audit") this.#addAuditPage(state);
    else if (typeof action === "string") return false;
    else if ("load_accounts" in action) {
      const { query, filter } = action.load_accounts;
      const isSelected = ({ role, is_suspended }: ManagedUser): boolean =>
        ({ all: true, administrators: /owner|admin/.test(role), suspended: is_suspended })[filter];
      const users = this.#accounts.filter((user) => user.nick.includes(query) && isSelected(user));
      state.accounts = { users, has_more: false, status: "done" };
    } else if ("load_audit" in action) {
      const { category, user } = action.load_audit;
      const nick = user?.replace("account-", "") ?? "";
      this.#older = AUDIT.filter((it) => it.category === (category ?? it.category) && it.text.includes(nick));
      state.audit.entries = [];
      this.#addAuditPage(state);
    } else if (this.refusal) state.status = { failed: this.refusal };
    else if ("set_administrator" in action) {
      const [account, isOn] = action.set_administrator;
      this.#update(account, { role: isOn ? "administrator" : "member" });
    } else if ("unlink_provider" in action) this.#update(action.unlink_provider, { is_linked: false });
    else return false;
    return true;
  }

  #update(account: string, change: Partial<ManagedUser>): void {
    Object.assign(this.#accounts.find((user) => user.account === account) ?? {}, change);
  }

  #addAuditPage({ audit }: AccountState): void {
    audit.entries.push(...this.#older.splice(0, AUDIT_PAGE));
    Object.assign(audit, { has_more: this.#older.length > 0, status: "done" });
  }
}
