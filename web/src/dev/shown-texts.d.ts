/**
 * All texts of the page, including labels, tooltips and text from style sheets. It skips elements that declare their
 * own language, and the names of emoji, which have no pseudo-locale.
 */
export function shownTexts(isOnlyVisible?: boolean): string[];
