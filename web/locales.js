/** Reads the translations in `locales`, for the build and the tests. */

import { readFileSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const LOCALES = join(dirname(fileURLToPath(import.meta.url)), "locales");

export const languages = () => readdirSync(LOCALES).sort();

export function messages(language) {
  return readdirSync(join(LOCALES, language))
    .filter((file) => file.endsWith(".ftl"))
    .sort()
    .map((file) => readFileSync(join(LOCALES, language, file), "utf8"))
    .join("\n")
    .replace(/^#.*\n/gm, "");
}
