// The setting for this browser's language.

import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { LANGUAGE_NAMES, changeLanguage } from "../language";
import { localSettings } from "../local-settings";

export function LanguageSelect() {
  const [chosen, setChosen] = useState(localSettings.language);
  const [hasFailed, setFailed] = useState(false);
  const choose = (language: string) => {
    setChosen(language);
    setFailed(false);
    changeLanguage(language).catch(() => {
      setChosen(localSettings.language);
      setFailed(true);
    });
  };
  return (
    <>
      <label class="language">
        <small>{t("language-label")}</small>
        <select
          aria-label={t("language-label")}
          value={chosen}
          onChange={(event) => choose(event.currentTarget.value)}
        >
          <option value="">{t("language-automatic")}</option>
          {Object.entries(LANGUAGE_NAMES).map(([code, name]) => (
            <option key={code} value={code} lang={code}>
              {name}
            </option>
          ))}
        </select>
      </label>
      {hasFailed && (
        <p class="warning" role="alert">
          {t("language-failed")}
        </p>
      )}
    </>
  );
}
