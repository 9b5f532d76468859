// The dialog that logs another device in. The code is never taken from a link, which anyone could send.

import { useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import { senderFor } from "../auth/requests";
import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";
import { Field } from "../components/request-form";
import { TaskForm } from "../components/task-form";
import { QrCode } from "./qr-code";

export function ApproveDeviceDialog({ session, onClose }: { session: ChatSession; onClose: () => void }) {
  const [code, setCode] = useState("");
  const [found, setFound] = useState<{ code: string; name: string } | null>(null);
  const [isApproved, setApproved] = useState(false);
  const send = senderFor(session);
  const find = async () => {
    await send({ find_device: code });
    setFound({ code, name: session.accountState().security.waiting_device ?? "" });
  };
  const device = (
    <b>
      <bdi>{found?.name}</bdi>
    </b>
  );
  return (
    <Dialog name={t("approving-title")} variant="centered security" onClose={onClose}>
      <h2>{t("approving-title")}</h2>
      {!found && (
        <TaskForm submit={find} submitLabel={t("approving-continue")}>
          <p>{tx("approving-introduction", { button: <b>{t("approving-log-in")}</b> })}</p>
          <QrCode text={`${session.liveOrigin()}/?login=approval`} label={t("approving-qr-code")} />
          <small>{t("approving-scan")}</small>
          <Field name={t("approving-code")} value={code} set={setCode} isFirst />
        </TaskForm>
      )}
      {found && !isApproved && (
        <TaskForm
          submit={() => send({ approve_device: found.code }).then(() => setApproved(true))}
          submitLabel={t("approving-approve")}
        >
          <p role="status">{tx("approving-question", { device })}</p>
          <p class="warning">{t("approving-warning")}</p>
        </TaskForm>
      )}
      {isApproved && <p role="status">{tx("approving-done", { device })}</p>}
    </Dialog>
  );
}
