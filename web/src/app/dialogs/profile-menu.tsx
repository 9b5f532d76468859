// The profile menu: profile, status, notification settings, theme and language.

import { useEffect, useState } from "preact/hooks";
import type { PushState } from "../../types";
import { t } from "../../i18n";
import { Avatar } from "../components/avatar";
import { LanguageSelect } from "../components/language-select";
import { isTouchDevice } from "../composer/typing";
import { bareName } from "../people/names";
import { HandleAndTitle } from "../people/person-row";
import { usePeople } from "../people/use-people";
import { playSound } from "../notifications";
import { NotificationSetting } from "./notification-setting";
import { type CardProps, Switch, closeAndSend } from "../components/card";
import { type Theme, localSettings } from "../local-settings";
import { Dialog } from "../components/dialog";
import type { DialogName } from "../routing/route";
import type { ChatSession } from "../chat-session";

const THEMES: [Theme, string][] = [
  ["system", "people-menu-theme-system"],
  ["light", "people-menu-theme-light"],
  ["dark", "people-menu-theme-dark"],
];

interface ProfileMenuProps extends CardProps {
  session: ChatSession;
  me: string;
  isAway: boolean;
  canAdminister: boolean;
  push: PushState;
  /** Whether the server stores notification settings. */
  hasActivity: boolean;
  /** Replaces this menu with another dialog. */
  open: (dialog: DialogName) => void;
}

/** The user's own card, with this device's preferences. */
export function ProfileMenu(props: ProfileMenuProps) {
  const { beside, onClose, send, session, me, isAway, canAdminister, push, hasActivity, open } = props;
  const people = usePeople();
  const profile = people.me();
  const person = profile ?? { nick: me };
  const [theme, setTheme] = useState(localSettings.theme);
  const [hasSound, setSound] = useState(localSettings.hasSound);
  const [breaksLine, setBreaksLine] = useState(localSettings.breaksLineOnEnter);
  useEffect(() => session.act({ account: "load_account" }), [session]);
  const handlerFor = closeAndSend(onClose, send);
  return (
    <Dialog name={t("people-menu")} variant="card" beside={beside} onClose={onClose}>
      <header>
        <Avatar {...person} />
        <div>
          <h2>
            <bdi>{bareName(person, profile)}</bdi>
          </h2>
          <HandleAndTitle {...person} />
        </div>
      </header>
      <div class="menu">
        <button onClick={() => open("edit_profile")}>{t("people-edit-profile")}</button>
        {people.isSupported() && <button onClick={() => open("status")}>{t("people-set-status")}</button>}
        <button onClick={handlerFor({ set_away: isAway ? null : "" })}>
          {isAway ? t("people-menu-active") : t("people-menu-away")}
        </button>
        <button onClick={() => open("account")}>{t("people-menu-account")}</button>
        {canAdminister && <button onClick={() => open("admin")}>{t("admin-title")}</button>}
        {hasActivity && (
          <button onClick={() => open("notifications")}>{t("people-menu-notifications")}</button>
        )}
        <NotificationSetting {...{ session, push }} explainHomeScreen={() => open("home_screen")} />
        <Switch
          isOn={hasSound}
          name={t("people-menu-sound")}
          toggle={() => {
            localSettings.hasSound = !hasSound;
            setSound(!hasSound);
            if (!hasSound) playSound();
          }}
        />
        {!isTouchDevice() && (
          <Switch
            isOn={breaksLine}
            name={t("composer-enter-breaks-line")}
            toggle={() => {
              localSettings.breaksLineOnEnter = !breaksLine;
              setBreaksLine(!breaksLine);
            }}
          />
        )}
      </div>
      <fieldset>
        <legend>{t("people-menu-theme")}</legend>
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
            <span>{t(name)}</span>
          </label>
        ))}
      </fieldset>
      <LanguageSelect />
      <div class="menu">
        <button onClick={() => open("shortcuts")}>{t("people-menu-shortcuts")}</button>
        <a href="/help.html" target="_blank" hreflang="en">
          {t("people-menu-help")}
        </a>
      </div>
    </Dialog>
  );
}
