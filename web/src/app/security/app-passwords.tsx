// The dialog that creates, lists and revokes app passwords.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { outcomeOf, senderFor } from "../auth/requests";
import type { ChatSession } from "../chat-session";
import { ConfirmButton } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { Field } from "../components/request-form";
import { TaskForm } from "../components/task-form";
import { CopyLink } from "../dialogs/invite";
import { useTask } from "../people/use-task";
import { formatDay, formatTime } from "../util/time-format";

interface Props {
  session: ChatSession;
  now: number;
  onClose: () => void;
}

export function AppPasswordsDialog({ session, now, onClose }: Props) {
  const [name, setName] = useState("");
  const [password, setPassword] = useState<string | null>(null);
  const revoking = useTask();
  useEffect(() => session.act({ account: "load_account" }), [session]);
  const { devices, security } = session.accountState();
  const active = devices.filter((device) => device.app_name !== null);
  const create = async () => {
    await senderFor(session)({ create_app_password: name.trim() });
    setPassword(session.accountState().security.app_password);
    session.act({ account: { security: "forget_secrets" } });
    setName("");
  };
  const revoke = async (id: string) => {
    session.act({ account: { revoke_device: id } });
    await outcomeOf(session);
    setPassword(null);
  };
  return (
    <Dialog name={t("apps-title")} variant="centered invite credentials" onClose={onClose}>
      <h2>{t("apps-title")}</h2>
      {password === null ? (
        <TaskForm submit={create} submitLabel={t("apps-create")}>
          <p>{t("apps-introduction")}</p>
          <Field name={t("apps-name")} value={name} set={setName} />
        </TaskForm>
      ) : (
        <>
          <p role="status">{t("apps-created", { nick: security.status?.name ?? "" })}</p>
          <CopyLink link={password} label={t("app-password")} action={t("security-copy")} />
          <button class="link" onClick={() => setPassword(null)}>
            {t("apps-create-another")}
          </button>
        </>
      )}
      {active.length > 0 && (
        <section>
          <ul>
            {active.map(({ id, app_name: app, since_ms: since }) => (
              <li key={id}>
                <div>
                  <bdi>{app}</bdi>
                  <small>
                    {t("account-device-since", { day: formatDay(since, now), time: formatTime(since) })}
                  </small>
                </div>
                <ConfirmButton
                  label={t("app-revoke")}
                  title={t("apps-revoke-question", { name: app ?? "" })}
                  action={t("app-revoke")}
                  onConfirm={() => revoking.run(() => revoke(id))}
                >
                  {t("apps-after-revoking")}
                </ConfirmButton>
              </li>
            ))}
          </ul>
        </section>
      )}
      {revoking.alert}
    </Dialog>
  );
}
