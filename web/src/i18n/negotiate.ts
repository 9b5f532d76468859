const languageOf = (tag: string): string => tag.toLowerCase().replace(/-.*/, "");

/**
 * Picks the setting's language, or else the first of the browser's that is available. The locale keeps the browser's
 * region, as in `de-CH`, for dates and numbers.
 */
export function negotiate(
  setting: string,
  preferred: readonly string[],
  available: string[],
): { language: string; locale: string } {
  const language = [setting, ...preferred].map(languageOf).find((one) => available.includes(one)) ?? "en";
  // `Intl` throws on malformed tags, which some systems report.
  const regional = preferred.find(
    (tag) => languageOf(tag) === language && /^[a-z]+-([a-z]{2}|\d{3})$/i.test(tag),
  );
  return { language, locale: regional ?? language };
}
