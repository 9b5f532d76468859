// Chooses the app's language, and downloads its messages.

import { PSEUDO_LOCALE, setTranslation } from "../i18n/messages";
import { negotiate } from "../i18n/negotiate";
import { type Translation, readTranslation, storeTranslation } from "../i18n/stored-translation";
import { localSettings } from "./local-settings";

/** The file of each language except English, defined by `build.js`. */
declare const LANGUAGES: Record<string, string>;

/** Each language's name for itself. */
export const LANGUAGE_NAMES: Record<string, string> = {
  de: "Deutsch",
  en: "English",
  es: "Español",
  fr: "Français",
  ja: "日本語",
};

/** How long the start waits for a download. After that the app starts in English, and switches when it arrives. */
const START_MS = 5000;

/** `isChosen` is false if the language has only arrived late. */
let listener: ((isChosen: boolean) => void) | undefined;
/** Counts the user's choices, so that a slow download can't override a later one. */
let choices = 0;

/** Loads the language. Afterwards, `onChange` is called whenever the texts on screen are outdated. */
export async function startLanguage(onChange: (isChosen: boolean) => void): Promise<void> {
  const loading = load(localSettings.language).then(
    (translation) => {
      if (choices > 0) return;
      void apply(translation);
      listener?.(false);
    },
    // English is built in.
    () => undefined,
  );
  await Promise.race([loading, new Promise((resolve) => setTimeout(resolve, START_MS))]);
  listener = onChange;
  addEventListener("storage", ({ key }) => {
    // If the download fails, the next start tries again.
    if (key === "chatty.language") changeLanguage(localSettings.language).catch(() => undefined);
  });
}

/** Switches to a language, or with `""` to the browser's. If the download fails, it rejects and changes nothing. */
export async function changeLanguage(setting: string): Promise<void> {
  const choice = ++choices;
  const translation = await load(setting);
  if (choice !== choices) return;
  localSettings.language = setting;
  await apply(translation);
  listener?.(true);
}

function apply(translation: Translation | null): Promise<void> {
  setTranslation(translation);
  document.documentElement.lang = translation?.locale ?? "en";
  return storeTranslation(translation);
}

/** Null stands for English. */
async function load(setting: string): Promise<Translation | null> {
  if (setting === PSEUDO_LOCALE) return { language: "en", locale: PSEUDO_LOCALE, path: "", source: "" };
  const { language, locale } = negotiate(setting, navigator.languages, Object.keys(LANGUAGE_NAMES));
  const path = LANGUAGES[language];
  if (path === undefined) return null;
  const stored = await readTranslation();
  if (stored?.path === path) return { ...stored, locale };
  try {
    const response = await fetch(path);
    if (!response.ok) throw new Error(`${path}: ${String(response.status)}`);
    return { language, locale, path, source: await response.text() };
  } catch (error) {
    // Another build's messages are mostly the same.
    if (stored?.language === language) return stored;
    throw error;
  }
}
