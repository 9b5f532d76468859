// The chat's name and settings. The server supplies the list of settings.

import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { CHAT_NAME_CHARS_MAX } from "../../limits";
import type { ChatSetting } from "../../types";
import { Confirm } from "../components/confirm";
import { Empty, Failure, type PageProps, useLoad } from "./parts";

const SECOND_FACTOR = "require_second_factor";
/** The name is shown like a setting, but has its own request. */
const CHAT_NAME = "chat_name";

/** The ID of each heading, and the keys below it. Other settings are under "More limits". */
const GROUPS: [string, RegExp][] = [
  ["admin-group-general", /^chat_name$/],
  ["admin-group-access", /^(guests|require_second_factor|limits\.password_length|audit)/],
  ["admin-group-messages", /^(retention\.|push\.|offline_days|link_previews)/],
  ["admin-group-files", /files?_size$/],
];

interface Change {
  key: string;
  value: string | null;
}

export function SettingsPage({ session, snapshot }: PageProps): JSX.Element {
  const [latest, setLatest] = useState<Change | null>(null);
  const [isRequiring, setRequiring] = useState(false);
  const load = (): void => {
    setLatest(null);
    session.act({ account: "load_settings" });
  };
  useLoad(snapshot, load);
  const { settings, status, setting_warning } = session.accountState();
  const warning = latest && latest.key !== CHAT_NAME ? setting_warning : null;
  const isAudit = latest?.key.startsWith("audit");
  const save = (change: Change, is_confirmed = false): void => {
    if (change.key === CHAT_NAME) session.act({ account: { set_chat_name: change.value ?? "" } });
    else session.act({ account: { change_setting: { ...change, is_confirmed } } });
    setLatest(change);
  };
  const submit = (change: Change): void =>
    change.key === SECOND_FACTOR && change.value === "yes" ? setRequiring(true) : save(change);
  const outcome =
    typeof status === "object" ? (
      <p class="warning" role="alert">
        {status.failed}
      </p>
    ) : (
      <p role="status">{status === "done" && warning === null ? t("admin-saved") : t("app-please-wait")}</p>
    );
  const all = [
    nameSetting(snapshot.chat.name),
    ...settings.filter((setting) => snapshot.chat.is_owner || !setting.is_owner_only),
  ];
  const listOf = (group: string | undefined): JSX.Element | null => {
    const members = all.filter(({ key }) => GROUPS.find(([, keys]) => keys.test(key))?.[0] === group);
    return members.length === 0 ? null : (
      <div class="admin-list">
        {members.map((setting) => (
          <SettingForm key={setting.key} {...{ setting, submit }}>
            {latest?.key === setting.key && outcome}
          </SettingForm>
        ))}
      </div>
    );
  };
  return (
    <>
      <p class="subtle">{t("admin-settings-hint")}</p>
      {GROUPS.map(([heading]) => {
        const list = listOf(heading);
        return (
          list && (
            <div key={heading} class="admin-group">
              <h3>{t(heading)}</h3>
              {list}
            </div>
          )
        );
      })}
      {settings.length === 0 ? (
        !latest && <Empty status={status} />
      ) : (
        <details class="admin-group">
          <summary>{t("admin-more-limits")}</summary>
          {listOf(undefined)}
        </details>
      )}
      {!latest && <Failure status={status} retry={load} />}
      {isRequiring && (
        <Confirm
          title={t("admin-require-question")}
          action={t("admin-require")}
          onConfirm={() => save({ key: SECOND_FACTOR, value: "yes" })}
          onClose={() => setRequiring(false)}
        >
          {t("admin-require-effect")}
        </Confirm>
      )}
      {latest && warning !== null && (
        <Confirm
          title={isAudit ? t("admin-erase-audit-question") : t("admin-erase-older-messages")}
          action={isAudit ? t("admin-erase-audit") : t("admin-erase-older-messages-button")}
          onConfirm={() => save(latest, true)}
          onClose={() => setLatest(null)}
        >
          {warning}
        </Confirm>
      )}
    </>
  );
}

const nameSetting = (value: string | null): ChatSetting => ({
  key: CHAT_NAME,
  label: t("admin-chat-name"),
  description: t("admin-chat-name-hint"),
  is_switch: false,
  is_owner_only: false,
  value,
  default: "chatty",
});

interface FormProps {
  setting: ChatSetting;
  submit: (change: Change) => void;
  /** The result of saving it. */
  children: ComponentChildren;
}

function SettingForm({ setting, submit, children }: FormProps): JSX.Element {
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
  const [yes, no] = [t("admin-yes"), t("admin-no")];
  return (
    <form
      class="admin-setting"
      onSubmit={(event) => {
        event.preventDefault();
        submit({ key: setting.key, value: typed.trim() || null });
      }}
    >
      <div>
        <label for={id}>{setting.label}</label>
        <small id={`${id}-help`}>{setting.description}</small>
      </div>
      <span>
        {setting.is_switch ? (
          <select {...field}>
            <option value="">{t("admin-default", { value: setting.default === "yes" ? yes : no })}</option>
            <option value="yes">{yes}</option>
            <option value="no">{no}</option>
          </select>
        ) : (
          <input
            {...field}
            placeholder={t("admin-default", { value: setting.default })}
            maxLength={CHAT_NAME_CHARS_MAX}
            autocomplete="off"
          />
        )}
        {typed !== stored && <button class="primary">{t("app-save")}</button>}
      </span>
      {children}
    </form>
  );
}
