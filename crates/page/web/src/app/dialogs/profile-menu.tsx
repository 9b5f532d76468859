// What opens beside one's own name: what one is called, what calls one, and how the page looks on this device.

import { useEffect, useState } from "preact/hooks";
import { askToNotify, canNotify, mayNotify, ring } from "../notifications";
import { type CardProps, Switch, doer } from "./user-and-room-cards";
import { type Theme, own } from "../local-settings";
import { Sheet } from "../components/dialog";
import type { Talk } from "../chat-session";

const THEMES: [Theme, string][] = [
  ["system", "System"],
  ["light", "Light"],
  ["dark", "Dark"],
];

interface MeProps extends CardProps {
  talk: Talk;
  me: string;
  isAway: boolean;
  /** Opens something else in the place of this. */
  open: (what: "keys" | "owner" | { what: "account" }) => void;
}

/** My own card, and how the page behaves on this device. */
export function MeCard({ beside, onClose, command, talk, me, isAway, open }: MeProps) {
  const [nick, setNick] = useState(me);
  const [theme, setTheme] = useState(own.theme);
  const [hasSound, setSound] = useState(own.hasSound);
  const [isTold, setTold] = useState(mayNotify());
  useEffect(() => talk.act({ account: "load_account" }), [talk]);
  const does = doer(onClose, command);
  return (
    <Sheet name="Profile and settings" look="card" beside={beside} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          onClose();
          if (nick.trim()) command(`/nick ${nick.trim()}`);
        }}
      >
        <label>
          <small>Nickname</small>
          <input
            value={nick}
            onInput={(event) => setNick(event.currentTarget.value)}
            maxLength={32}
            autocomplete="off"
            spellcheck={false}
          />
        </label>
        {nick !== me && <button class="strong">Save nickname</button>}
      </form>
      <div class="menu">
        <button onClick={does(isAway ? "/back" : "/away")}>
          {isAway ? "Set yourself as active" : "Set yourself as away"}
        </button>
        <button onClick={() => open({ what: "account" })}>My account</button>
        {talk.affairs().is_owner && <button onClick={() => open("owner")}>Manage people and rooms</button>}
        <Switch
          isOn={isTold}
          isOff={!canNotify()}
          name="Notify me of mentions and direct messages"
          turn={() => {
            own.isQuiet = isTold;
            if (isTold) setTold(false);
            else void askToNotify().then(setTold);
          }}
        />
        <Switch
          isOn={hasSound}
          name="Play a sound"
          turn={() => {
            own.hasSound = !hasSound;
            setSound(!hasSound);
            if (!hasSound) ring();
          }}
        />
      </div>
      <fieldset>
        <legend>Theme</legend>
        {THEMES.map(([one, name]) => (
          <label key={one}>
            <input
              type="radio"
              name="theme"
              checked={theme === one}
              onChange={() => {
                own.theme = one;
                setTheme(one);
              }}
            />
            <span>{name}</span>
          </label>
        ))}
      </fieldset>
      <div class="menu">
        <button onClick={() => open("keys")}>Keyboard shortcuts</button>
      </div>
    </Sheet>
  );
}
