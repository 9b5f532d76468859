// The frame of the administration area. Few users see its content, so that is loaded on first use.

import type { FunctionComponent, JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { Dialog } from "../components/dialog";
import type { PageProps } from "./parts";

export function AdminDialog({ onClose, ...props }: PageProps & { onClose: () => void }): JSX.Element {
  const { chat, connection } = props.snapshot;
  const [loaded, setLoaded] = useState<{ AdminArea: FunctionComponent<PageProps> } | "failed" | null>(null);
  useLayoutEffect(() => {
    if (chat.can_administer) import("./area").then(setLoaded, () => setLoaded("failed"));
  }, [chat.can_administer]);
  return (
    <Dialog name={t("admin-title")} variant="admin" onClose={onClose}>
      {!chat.can_administer ? (
        <p class="waiting">{connection === "connected" ? t("admin-no-access") : t("admin-offline")}</p>
      ) : loaded === null ? (
        <p class="waiting">{t("shell-loading")}</p>
      ) : loaded === "failed" ? (
        <p class="waiting" role="alert">
          {t("admin-load-failed")}
        </p>
      ) : (
        <loaded.AdminArea {...props} />
      )}
    </Dialog>
  );
}
