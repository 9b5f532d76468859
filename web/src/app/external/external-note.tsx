// Tells an external member why their sidebar has so little, and until when.

import { t } from "../../i18n";
import type { ExternalTerms } from "../../types";
import { formatDay } from "../util/time-format";

export function ExternalNote({ terms: { ends_ms }, now }: { terms: ExternalTerms; now: number }) {
  return (
    <p class="external-note">
      {t("external-own")} {ends_ms !== null && t("external-own-end", { day: formatDay(ends_ms, now) })}
    </p>
  );
}
