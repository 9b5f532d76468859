// The label that follows an external member's name.

import { t } from "../../i18n";
import type { Profile } from "../../types";

export function ExternalTag({ profile }: { profile: Profile | null }) {
  if (!profile?.is_external) return null;
  return (
    <>
      {" "}
      <small class="tag">{t("external-tag")}</small>
    </>
  );
}
