// Webhooks, API tokens and imported identities for the fake session.

import type { AccountAction, AccountState, CredentialSummary } from "../types";
import { NOW } from "./conversation-fixtures";

export class FakeCredentials {
  readonly #lists = new Map<string | null, CredentialSummary[]>();
  #created = 0;

  /** Applies a request to the state, and returns its status. */
  handle(request: Exclude<AccountAction, string>, state: AccountState): AccountState["status"] {
    if ("load_credentials" in request) this.#show(state, request.load_credentials);
    if ("create_credential" in request) {
      const [room, name] = request.create_credential;
      if (room !== null && name.includes(" ")) return { failed: "a webhook's name can't contain spaces" };
      const id = String((this.#created += 1)).padStart(12, "0");
      const creator = room === null ? null : "bosun";
      this.#show(state, room, (list) => [...list, { id, name, creator, created_ms: NOW, is_paused: false }]);
      const urls = ["s1", "s2"].map((server) => `https://${server}.example.org/hooks/secret${id}`);
      state.new_credential =
        room === null
          ? { room, id, secrets: [`chatty_secret${id}`], warning: null }
          : { room, id, secrets: urls, warning: "A URL works only while its server is up." };
    }
    if ("revoke_credential" in request) {
      const [room, id] = request.revoke_credential;
      this.#show(state, room, (list) => list.filter((item) => item.id !== id));
      if (state.new_credential?.id === id) state.new_credential = null;
    }
    if ("assign_identity" in request) {
      const [id, account] = request.assign_identity;
      const identity = state.identities.find((identity) => identity.id === id);
      if (identity) identity.holder = state.users.find((user) => user.account === account)?.nick ?? null;
    }
    return "done";
  }

  #show(state: AccountState, room: string | null, change = (list: CredentialSummary[]) => list): void {
    const items = change(this.#lists.get(room) ?? []);
    this.#lists.set(room, items);
    state.credentials = { room, items };
  }
}
