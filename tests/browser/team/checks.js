// What must hold on every screen. Problems are collected, so that one run reports them all.

import { join } from "node:path";

import axe from "axe-core";

import { shownTexts } from "../../../web/src/dev/shown-texts.js";

const { CHATTY_SCREENSHOTS: screenshots } = process.env;
/** A cluster, a guest, a server's name or address, or a slash command. */
const JARGON = /cluster|\bguests?\b|\bs[123]\b|127\.0\.0\.1|(^|\s)\/[a-z]+/i;

/** The checklist gives this to the owner, who has started the servers. */
const TRIAL_COMMAND = /^scripts\/cluster (kill|start) s\d$/;

export class Checker {
  problems = [];
  #prefix;
  #jargon;

  /** `prefix` starts the names of screenshots. */
  constructor(prefix, jargon = JARGON) {
    this.#prefix = prefix;
    this.#jargon = jargon;
  }

  report(screen, what, found) {
    this.problems.push(...found.map((one) => `${screen}: ${what}: ${one}`));
  }

  /** Checks accessibility and wording as well as the layout. */
  async check(page, screen) {
    await this.check_layout(page, screen);
    const texts = await page.evaluate(shownTexts, true);
    this.report(
      screen,
      "not plain words",
      texts.filter((text) => this.#jargon.test(text) && !TRIAL_COMMAND.test(text)),
    );
    if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
    this.report(screen, "axe", await page.evaluate(axe_violations));
    await page.evaluate(set_theme, "dark");
    this.report(
      screen,
      "axe, dark",
      await page.evaluate(axe_violations, ["color-contrast", "link-in-text-block"]),
    );
    await page.evaluate(set_theme, "light");
  }

  async check_layout(page, screen) {
    await page.evaluate(set_theme, "light");
    this.report(screen, "too wide", await page.evaluate(overflowing));
    await this.save(page, screen);
  }

  async save(page, screen) {
    for (const theme of screenshots ? ["dark", "light"] : []) {
      await page.evaluate(set_theme, theme);
      await page.screenshot({
        path: join(screenshots, `${this.#prefix}-${screen}-${theme}.png`),
        caret: "initial",
      });
    }
  }
}

// These run in a page.

/** Also ends transitions, during which colours and positions are in between. */
function set_theme(theme) {
  document.documentElement.dataset.theme = theme;
  for (const animation of document.getAnimations())
    if (animation.effect.getTiming().iterations !== Infinity) animation.finish();
}

async function axe_violations(runOnly) {
  const options = { resultTypes: ["violations"], preload: false, ...(runOnly && { runOnly }) };
  const { violations } = await window.axe.run(document, options);
  return violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id} ${html.slice(0, 160)}`));
}

/** The parts of the layout that their content sticks out of. */
function overflowing() {
  const parts =
    "body, main, .sidebar, .rooms, .tabs, .log, .composer, .panel-header, .panel-body, .dialog-body";
  return [...document.querySelectorAll(parts)]
    .filter((part) => part.scrollWidth > part.clientWidth + 1)
    .map((part) => `${part.localName}.${part.className}`);
}
