// The owner's settings page. The server supplies the list of settings.

import { useLayoutEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { ChatSetting } from "../../types";
import type { ChatSession } from "../chat-session";
import { Confirm } from "../components/confirm";
import { Dialog } from "../components/dialog";

/** How many settings come before "More limits". */
const COMMON_SETTINGS = 9;

interface Change {
  key: string;
  value: string | null;
}

export function ChatSettingsDialog({ session, onClose }: { session: ChatSession; onClose: () => void }) {
  const [latest, setLatest] = useState<Change | null>(null);
  useLayoutEffect(() => session.act({ account: "load_settings" }), [session]);
  const { settings, status, setting_warning: warning } = session.accountState();
  const save = (change: Change, is_confirmed = false) => {
    session.act({ account: { change_setting: { ...change, is_confirmed } } });
    setLatest(change);
  };
  const outcome =
    typeof status === "object" ? (
      <p class="warning" role="alert">
        {status.failed}
      </p>
    ) : (
      <p role="status">
        {latest && status === "done" && warning === null ? t("admin-saved") : t("app-please-wait")}
      </p>
    );
  const rows = settings.map((setting) => (
    <section key={setting.key}>
      <SettingForm setting={setting} save={(value) => save({ key: setting.key, value })} />
      {latest?.key === setting.key && outcome}
    </section>
  ));
  return (
    <Dialog name={t("admin-chat-settings")} variant="centered invite chat-settings" onClose={onClose}>
      <h2>{t("admin-chat-settings")}</h2>
      <p>{t("admin-settings-hint")}</p>
      {rows.slice(0, COMMON_SETTINGS)}
      {rows.length === 0 ? (
        outcome
      ) : (
        <details>
          <summary>{t("admin-more-limits")}</summary>
          {rows.slice(COMMON_SETTINGS)}
        </details>
      )}
      {latest && warning !== null && (
        <Confirm
          title={t("admin-erase-older-messages")}
          action={t("admin-erase-older-messages-button")}
          onConfirm={() => save(latest, true)}
          onClose={() => setLatest(null)}
        >
          {warning}
        </Confirm>
      )}
    </Dialog>
  );
}

function SettingForm({ setting, save }: { setting: ChatSetting; save: (value: string | null) => void }) {
  const stored = setting.value ?? "";
  const [typed, setTyped] = useState(stored);
  useLayoutEffect(() => setTyped(stored), [stored]);
  const id = `setting-${setting.key}`;
  const field = {
    id,
    value: typed,
    "aria-describedby": `${id}-help`,
    onInput: (event: { currentTarget: { value: string } }) => setTyped(event.currentTarget.value),
  };
  const fallback = t("admin-default", { value: setting.default });
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        save(typed.trim() || null);
      }}
    >
      <label for={id}>{setting.label}</label>
      <small id={`${id}-help`}>{setting.description}</small>
      {setting.is_switch ? (
        <select {...field}>
          <option value="">{fallback}</option>
          <option value="yes">{t("admin-yes")}</option>
          <option value="no">{t("admin-no")}</option>
        </select>
      ) : (
        <input {...field} placeholder={fallback} maxLength={32} autocomplete="off" />
      )}
      {typed !== stored && <button class="primary">{t("app-save")}</button>}
    </form>
  );
}
