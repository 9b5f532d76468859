/* global document, getComputedStyle */

/** See `shown-texts.d.ts`. It uses nothing outside itself, so that tests can pass it to `page.evaluate`. */
export function shownTexts(isOnlyVisible = false) {
  const attributes = [
    "alt",
    "aria-description",
    "aria-label",
    "aria-roledescription",
    "aria-valuetext",
    "label",
    "placeholder",
    "title",
  ];
  const texts = [document.title];
  for (const element of document.body.querySelectorAll(
    ":not(noscript, [lang], .emoji-picker [role=option])",
  )) {
    if (isOnlyVisible && !element.checkVisibility()) continue;
    for (const node of element.childNodes) if (node.nodeType === node.TEXT_NODE) texts.push(node.data);
    for (const name of attributes) texts.push(element.getAttribute(name) ?? "");
    for (const part of ["::before", "::after"])
      texts.push(/^"(.*)"/.exec(getComputedStyle(element, part).content)?.[1] ?? "");
  }
  return [...new Set(texts.map((text) => text.trim()).filter(Boolean))];
}
