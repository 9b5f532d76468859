import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import tseslint from "typescript-eslint";

/** Declares global variables, separated by spaces, for the files that match. */
export const globals = (files, names) => ({
  files: [files],
  languageOptions: { globals: Object.fromEntries(names.split(" ").map((name) => [name, "readonly"])) },
});

/** Words in JSX, other than the product's name. */
const UNTRANSLATED = [
  "JSXText[value=/[a-z]{2}/i]:not([value=/^chatty/])",
  "JSXAttribute[name.name=/^(alt|aria-label|label|placeholder|title)$/] > Literal[value=/[a-z]{2}/i]",
];

export default defineConfig(
  globalIgnores(["built", "machine", "src/types.ts"]),
  js.configs.recommended,
  {
    files: ["src/**/*.{ts,tsx}"],
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: {
      parserOptions: {
        project: ["tsconfig.json", "tsconfig.worker.json"],
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: { "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }] },
  },
  {
    files: ["src/app/**/*.tsx"],
    rules: {
      "no-restricted-syntax": [
        "error",
        ...UNTRANSLATED.map((selector) => ({
          selector,
          message: "Put this text in locales/en, and use t().",
        })),
      ],
    },
  },
  globals("static/*.js", "addEventListener document localStorage matchMedia"),
  globals("*.js", "console process URL"),
);
