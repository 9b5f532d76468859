// People in a call, each with a tone of their own.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";

import { WAIT_MS, launch_chromium, launch_firefox } from "../launch.js";
import { Checker } from "../team/checks.js";
import { User } from "../team/user.js";
import { instrument } from "./instruments.js";

const NAMES = ["Ann Lee", "Bob Okafor", "Cid Moreau", "Dana Novak", "Eva Ruiz", "Finn Olsen"];
export const TONES = [470, 1030, 1690, 2350, 2910, 3570];

export async function until(what, holds) {
  for (const end = Date.now() + WAIT_MS; !(await holds()); await pause(50))
    assert(Date.now() < end, `not ${what}`);
}

class Caller extends User {
  probe(read, argument) {
    return this.page.evaluate(read, argument);
  }

  async hears(...others) {
    const since = Date.now();
    for (const { name, tone } of others)
      await until(
        `${this.name} hears ${name}`,
        async () => (await this.probe((tone) => window.probe.heard[tone], tone)) > since,
      );
  }

  stops_hearing({ name, tone }) {
    return until(
      `${name} is silent`,
      async () => (await this.probe((tone) => window.probe.heard[tone], tone)) < Date.now() - 1000,
    );
  }

  /** Waits until a video of this width shows new frames. */
  async sees(selector, width) {
    const state = () =>
      this.probe((selector) => {
        const video = document.querySelector(selector);
        return [
          video?.videoWidth,
          video?.getVideoPlaybackQuality().totalVideoFrames ||
            video?.mozPresentedFrames ||
            video?.mozPaintedFrames,
        ];
      }, selector);
    await until(`${this.name} has ${selector}`, async () => (await state())[0] >= width);
    const [, frames] = await state();
    await until(`${selector} moves`, async () => (await state())[1] !== frames);
  }

  hide() {
    return this.probe(() => {
      Object.defineProperties(document, { visibilityState: { value: "hidden" }, hidden: { value: true } });
      document.dispatchEvent(new Event("visibilitychange"));
    });
  }

  /** The number of their server, from 0. */
  async server() {
    return (
      Number(
        (
          await this.page.locator(".logo [data-server]:has(.current)").first().getAttribute("data-server")
        ).slice(1),
      ) - 1
    );
  }
}

export const all_hear = (team) =>
  Promise.all(team.map((user) => user.hears(...team.filter((other) => other !== user))));

/**
 * Runs the steps, prints what went wrong, and exits. The second person uses `browser`, and the others Chromium. The steps
 * get a function that creates the nth person, and lets them join at an address.
 */
export async function run_steps(browser, steps) {
  const checker = new Checker(`calls-${browser}`);
  const [browsers, users] = [[], []];
  const new_user = async (nth, address, is_phone = false) => {
    browsers[0] ??= await launch_chromium();
    const is_firefox = nth === 1 && browser === "firefox";
    if (is_firefox) browsers[1] ??= await launch_firefox({});
    const viewport = is_phone ? { width: 320, height: 640 } : { width: 1366, height: 820 };
    const context = await browsers[Number(is_firefox)].newContext({ viewport, locale: "en-GB" });
    await context.addInitScript(instrument, { tone: TONES[nth], tones: TONES });
    const user = Object.assign(new Caller(NAMES[nth], context, checker, is_phone), { tone: TONES[nth] });
    users.push(user);
    if (address === null) return user;
    await user.visit(address);
    await user.fill("Your name", user.name);
    await user.page.keyboard.press("Enter");
    await user.is_in("lobby");
    return user;
  };
  try {
    await steps(new_user);
  } catch (error) {
    checker.problems.push(error.stack);
    await Promise.allSettled(users.map((user) => user.print_screen()));
  }
  await Promise.all(browsers.map((one) => one.close()));
  for (const problem of checker.problems) console.error(problem);
  process.exit(checker.problems.length > 0 ? 1 : 0);
}
