// The profile menu: nickname, away status, notification settings and theme.

import { useEffect, useState } from "preact/hooks";
import type { PushState } from "../../types";
import { playSound } from "../notifications";
import { NotificationSetting } from "./notification-setting";
import { type CardProps, Switch, closeAndSend } from "../components/card";
import { type Theme, localSettings } from "../local-settings";
import { Dialog } from "../components/dialog";
import type { DialogName } from "../routing/route";
import type { ChatSession } from "../chat-session";

const THEMES: [Theme, string][] = [
  ["system", "System"],
  ["light", "Light"],
  ["dark", "Dark"],
];

interface ProfileMenuProps extends CardProps {
  session: ChatSession;
  me: string;
  isAway: boolean;
  push: PushState;
  /** Whether the server stores notification settings. */
  hasActivity: boolean;
  /** Replaces this menu with another dialog. */
  open: (dialog: DialogName) => void;
}

/** The user's own card, with this device's preferences. */
export function ProfileMenu(props: ProfileMenuProps) {
  const { beside, onClose, send, session, me, isAway, push, hasActivity, open } = props;
  const [nick, setNick] = useState(me);
  const [theme, setTheme] = useState(localSettings.theme);
  const [hasSound, setSound] = useState(localSettings.hasSound);
  useEffect(() => session.act({ account: "load_account" }), [session]);
  const handlerFor = closeAndSend(onClose, send);
  return (
    <Dialog name="Profile and settings" variant="card" beside={beside} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          onClose();
          if (nick.trim()) send({ set_nick: nick.trim() });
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
        {nick !== me && <button class="primary">Save nickname</button>}
      </form>
      <div class="menu">
        <button onClick={handlerFor({ set_away: isAway ? null : "" })}>
          {isAway ? "Set yourself as active" : "Set yourself as away"}
        </button>
        <button onClick={() => open("account")}>My account</button>
        {session.accountState().is_owner && (
          <>
            <button onClick={() => open("admin")}>Manage people and rooms</button>
            <button onClick={() => open("settings")}>Chat settings</button>
          </>
        )}
        {hasActivity && <button onClick={() => open("notifications")}>Do not disturb and more…</button>}
        <NotificationSetting {...{ session, push }} explainHomeScreen={() => open("home_screen")} />
        <Switch
          isOn={hasSound}
          name="Play a sound"
          toggle={() => {
            localSettings.hasSound = !hasSound;
            setSound(!hasSound);
            if (!hasSound) playSound();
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
                localSettings.theme = one;
                setTheme(one);
              }}
            />
            <span>{name}</span>
          </label>
        ))}
      </fieldset>
      <div class="menu">
        <button onClick={() => open("shortcuts")}>Keyboard shortcuts</button>
      </div>
    </Dialog>
  );
}
