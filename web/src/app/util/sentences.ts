import { t } from "../../i18n";

/** The reasons from servers and transfers are written to follow a colon. */
export function asSentence(reason: string): string {
  const text = reason.charAt(0).toUpperCase() + reason.slice(1);
  return /\p{Sentence_Terminal}$/u.test(text) ? text : t("files-sentence", { text });
}
