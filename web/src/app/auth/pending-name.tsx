// Puts the name that a newcomer typed into their profile. It is stored until then, so it survives a reload.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { localSettings } from "../local-settings";
import { useNavigation } from "../navigation";
import { changePeople } from "../people/store";
import { usePeople } from "../people/use-people";
import { localTimeZone } from "../util/time-zone";

/** Shows nothing unless the name is refused. Each connection tries again, until the user responds. */
export function PendingName({ isConnected }: { isConnected: boolean }) {
  const { openDialog } = useNavigation();
  const people = usePeople();
  const [reason, setReason] = useState("");
  const name = localSettings.pendingFullName;
  const current = people.me()?.name;
  const canSave = people.isSupported() && isConnected;
  const forget = () => {
    localSettings.pendingFullName = "";
    setReason("");
  };
  useEffect(() => {
    if (name && current) forget();
    if (!name || !canSave || current !== "") return;
    setReason("");
    changePeople({ update_profile: { name, title: null, time_zone: localTimeZone() } }).then(
      forget,
      (error: unknown) => setReason((error as Error).message),
    );
  }, [canSave, current]);
  if (!reason || !canSave) return null;
  const edit = () => {
    forget();
    openDialog({ kind: "edit_profile" });
  };
  return (
    <div class="banner" role="alert">
      <p>{t("login-name-refused", { name, reason })}</p>
      <button class="primary" onClick={edit}>
        {t("login-change-name")}
      </button>
      <button class="subtle" onClick={forget}>
        {t("login-not-now")}
      </button>
    </div>
  );
}
