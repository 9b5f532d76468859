// A private room in one step: name the people, and it is there.

import { useState } from "preact/hooks";
import type { Snapshot } from "../../types";
import { Face } from "../timeline/message-row";
import { Sheet } from "../components/dialog";

interface Props {
  screen: Snapshot;
  /** Carries out a command as if it were typed. */
  command: (text: string) => void;
  onClose: () => void;
}

/** Most people to choose from: others are typed. */
const OFFERED = 40;

export function GroupSheet({ screen, command, onClose }: Props) {
  const [chosen, setChosen] = useState<string[]>([]);
  const [typed, setTyped] = useState("");
  const there = screen.active?.members.people.map((person) => person.nick) ?? [];
  const others = screen.conversations.filter((entry) => "person" in entry.id).map((entry) => entry.name);
  const known = [...new Set([...others, ...there])].filter((nick) => nick !== screen.me).slice(0, OFFERED);
  const people = [...new Set([...chosen, ...typed.split(/[\s,]+/).filter(Boolean)])];
  const turn = (nick: string) =>
    setChosen(chosen.includes(nick) ? chosen.filter((one) => one !== nick) : [...chosen, nick]);
  return (
    <Sheet name="New private group" look="middle" onClose={onClose}>
      <h2>New private group</h2>
      <p>A group is a private room that only its members can find. Choose who to add:</p>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!people.length) return;
          onClose();
          command(`/group ${people.join(" ")}`);
        }}
      >
        <div class="chips">
          {known.map((nick) => (
            <button key={nick} type="button" aria-pressed={chosen.includes(nick)} onClick={() => turn(nick)}>
              <Face nick={nick} />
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
        <button class="strong" aria-disabled={!people.length}>
          Create group
        </button>
      </form>
    </Sheet>
  );
}
