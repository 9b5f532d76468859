// The dialog that creates a private group from a list of users.

import { useState } from "preact/hooks";
import type { Request, Snapshot } from "../../types";
import { Avatar } from "../components/avatar";
import { Dialog } from "../components/dialog";

interface Props {
  snapshot: Snapshot;
  send: (request: Request) => void;
  onClose: () => void;
}

/** The most users that are suggested. Others can be typed. */
const SUGGESTIONS_MAX = 40;

export function NewGroupDialog({ snapshot, send, onClose }: Props) {
  const [chosen, setChosen] = useState<string[]>([]);
  const [typed, setTyped] = useState("");
  const there = snapshot.active?.members.people.map((person) => person.nick) ?? [];
  const others = snapshot.conversations.filter((entry) => "person" in entry.id).map((entry) => entry.name);
  const known = [...new Set([...others, ...there])]
    .filter((nick) => nick !== snapshot.me)
    .slice(0, SUGGESTIONS_MAX);
  const people = [...new Set([...chosen, ...typed.split(/[\s,]+/).filter(Boolean)])];
  const toggle = (nick: string) =>
    setChosen(chosen.includes(nick) ? chosen.filter((one) => one !== nick) : [...chosen, nick]);
  return (
    <Dialog name="New private group" variant="centered" onClose={onClose}>
      <h2>New private group</h2>
      <p>A group is a private room that only its members can find. Choose who to add:</p>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!people.length) return;
          onClose();
          send({ create_group: people });
        }}
      >
        <div class="chips">
          {known.map((nick) => (
            <button
              key={nick}
              type="button"
              aria-pressed={chosen.includes(nick)}
              onClick={() => toggle(nick)}
            >
              <Avatar nick={nick} />
              <bdi>{nick}</bdi>
            </button>
          ))}
        </div>
        <label>
          <small>{known.length ? "Add others by nickname" : "Nicknames"}</small>
          <input
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
          />
        </label>
        <button class="primary" aria-disabled={!people.length}>
          Create group
        </button>
      </form>
    </Dialog>
  );
}
