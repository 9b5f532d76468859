// Creates apps, and shows whether each is connected and what it was last refused.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { AppAction, AppSummary, ConversationSummary } from "../../types";
import { ConfirmButton } from "../components/confirm";
import { useNavigation } from "../navigation";
import { formatDateTime } from "../util/time-format";
import { Failure, type PageProps, useLoad } from "./parts";

const REFRESH_MS = 5000;

type Act = (action: AppAction) => void;

export function AppsPage({ snapshot }: PageProps): JSX.Element {
  const navigation = useNavigation();
  const act: Act = (apps) => navigation.act({ apps });
  const { apps, status, environment } = snapshot.apps;
  useLoad(snapshot, () => act("load"));
  useEffect(() => {
    const timer = setInterval(() => act("load"), REFRESH_MS);
    return () => {
      clearInterval(timer);
      act("close");
    };
  }, []);
  if (environment !== null)
    return (
      <div class="admin-apps">
        <label>
          {t("apps-secrets")}
          <textarea
            readOnly
            autofocus
            rows={8}
            value={environment}
            onFocus={(event) => event.currentTarget.select()}
          />
        </label>
        <p>{t("apps-secrets-warning")}</p>
        <button class="primary" onClick={() => act("close")}>
          {t("apps-done")}
        </button>
      </div>
    );
  const rooms = snapshot.conversations.filter(({ can_add_people, group }) => can_add_people && !group);
  return (
    <div class="admin-apps">
      <p class="subtle">{t("apps-hint")}</p>
      <Failure status={status} />
      <p role="status">{status === "done" && t("apps-saved")}</p>
      {apps?.map((app) => (
        <App key={app.account} {...{ app, rooms, act }} />
      ))}
      <h3>{t("apps-admin-create")}</h3>
      <Setup action={t("apps-admin-create")} submit={(...fields) => act({ create: fields })} />
    </div>
  );
}

interface SetupProps {
  app?: AppSummary;
  action: string;
  submit: (name: string, commands: string, url: string) => void;
}

function Setup({ app, action, submit }: SetupProps): JSX.Element {
  const [fields, setFields] = useState({ name: "", commands: app?.commands ?? "", url: app?.url ?? "" });
  const field = (key: keyof typeof fields, label: string) => (
    <label>
      {label}
      <input
        required={key === "name"}
        autocomplete="off"
        value={fields[key]}
        onInput={(event) => setFields({ ...fields, [key]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        submit(fields.name, fields.commands, fields.url);
      }}
    >
      {!app && field("name", t("apps-admin-name"))}
      {field("commands", t("apps-commands"))}
      {field("url", t("apps-url"))}
      <button class="primary">{action}</button>
    </form>
  );
}

function App({ app, rooms, act }: { app: AppSummary; rooms: ConversationSummary[]; act: Act }): JSX.Element {
  const { account, name, refusal } = app;
  const [chosen, choose] = useState(0);
  const room = rooms[chosen];
  const state = app.is_paused
    ? t("apps-paused")
    : app.limitation
      ? t("apps-only-posts")
      : app.is_connected
        ? t("apps-connected")
        : t("apps-not-connected");
  return (
    <details>
      <summary>
        <b>
          <bdi>{name}</bdi>
        </b>{" "}
        <code>{app.commands}</code> <small class={app.is_connected ? undefined : "warning"}>{state}</small>
      </summary>
      <p>{t("apps-responsible", { name: app.responsible })}</p>
      {app.limitation && <p class="warning">{app.limitation}</p>}
      {refusal && <p>{t("apps-refused", { time: formatDateTime(refusal[0]), error: refusal[1] })}</p>}
      {app.missed > 0 && <p>{t("apps-missed", { count: app.missed })}</p>}
      {room && (
        <p>
          <select aria-label={t("apps-add")} onChange={(event) => choose(event.currentTarget.selectedIndex)}>
            {rooms.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
          <button class="secondary" onClick={() => act({ add_to: [account, room.id] })}>
            {t("apps-add")}
          </button>
        </p>
      )}
      {app.is_own && (
        <Setup
          app={app}
          action={t("apps-save")}
          submit={(_, commands, url) => act({ change: [account, commands, url] })}
        />
      )}
      <p>
        {app.is_own && (
          <ConfirmButton
            title={name}
            action={t("apps-replace")}
            variant="secondary"
            onConfirm={() => act({ replace_tokens: account })}
          >
            {t("apps-replace-effect")}
          </ConfirmButton>
        )}
        <ConfirmButton title={name} action={t("apps-remove")} onConfirm={() => act({ remove: account })}>
          {t("apps-remove-effect")}
        </ConfirmButton>
      </p>
    </details>
  );
}
