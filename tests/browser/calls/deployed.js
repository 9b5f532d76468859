/**
 * Calls at servers that are already running. Ann is at the first address, and the others at the second.
 *
 *   node deployed.js frozen FIRST SECOND PID    they hear each other after Ann's server is frozen while her tab is hidden
 *   node deployed.js grown FIRST SECOND         the call survives failures after a third machine has joined
 *   node deployed.js site FIRST SECOND LINK     the second is a site behind this link of tests/slow-link.py
 */

import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";

import { all_hear, run_steps, until } from "./caller.js";

const [part, first, second, argument] = process.argv.slice(2);
const MEASURE_MS = 8000;

async function frozen([ann, bob]) {
  const server = await ann.server();
  await ann.hide();
  await ann.probe(() => (window.probe.gaps = {}));
  process.kill(Number(argument), "SIGSTOP");
  await until("moved", async () => (await ann.server()) !== server);
  await all_hear([ann, bob]);
  process.kill(Number(argument), "SIGCONT");
  console.log(`${await ann.probe((tone) => window.probe.gaps[tone], bob.tone)} ms of silence`);
}

async function grown(team) {
  const on = (n, line) => execSync(`ssh root@10.0.0.${n + 1} ${line}`, { stdio: "pipe" });
  for (const user of team) await user.probe(() => (window.is_first_load = true));
  on(2, "chatty-server join --address s3.chat.lan <links");
  // A tab learns of the new server at the first failure, and would reload at the second.
  for (let round = 0; round < 2; round += 1) {
    const victim = await team[0].server();
    on(victim, "'kill -KILL $(</run/chatty.pid)'");
    await until("moved", async () => (await team[0].server()) !== victim);
    await all_hear(team);
    on(victim, "systemctl start chatty");
    await until("ready", () =>
      on(victim, "'chatty-server status --ready && echo is-up; true'").includes("is-up"),
    );
  }
  for (const user of team) assert(await user.probe(() => window.is_first_load), "a tab has reloaded");
  console.log("the call has gone on");
}

async function link_rate() {
  const bytes = () => Number(readFileSync(`${argument}.bytes`, "utf8"));
  const before = bytes();
  await pause(MEASURE_MS);
  return Math.round(((bytes() - before) * 8) / MEASURE_MS);
}

/** The longest time that some messages take from one page to the other. */
async function text_delay(from, to, count) {
  await to.probe(() => {
    window.probe.delays = new Map();
    const note = () => {
      for (const [, sent] of document.querySelector(".log").textContent.matchAll(/sent (\d{13})/g))
        if (!window.probe.delays.has(sent)) window.probe.delays.set(sent, Date.now() - sent);
    };
    note();
    window.probe.delays.forEach((_, sent, all) => all.set(sent, 0));
    new MutationObserver(note).observe(document.querySelector(".log"), { childList: true, subtree: true });
  });
  for (let nth = 0; nth < count; nth += 1) {
    await from.composer.focus();
    const text = await from.probe(() => {
      const text = `sent ${Date.now()}`;
      document.execCommand("insertText", false, text);
      return text;
    });
    await from.page.keyboard.press("Enter");
    await to.read(text);
    await pause(500);
  }
  return to.probe(() => Math.max(...window.probe.delays.values()));
}

async function site([ann, bob], new_user) {
  const mute = (user) => user.page.locator(".call").getByRole("button", { name: "Mute" }).click();
  await mute(bob);
  await ann.stops_hearing(bob);
  const alone = await link_rate();
  const crew = [];
  for (const nth of [2, 3, 4, 5]) {
    const user = await new_user(nth, second);
    crew.push(user);
    await user.click("Join call");
    await mute(user);
    await user.hears(ann);
  }
  const together = await link_rate();
  console.log(`the link carries ${alone} kbit/s for one listener, and ${together} for five`);
  assert(together < alone * 1.5, "each listener gets a copy");
  for (const user of crew) await user.context.close();

  writeFileSync(`${argument}.profile`, "thin");
  for (const user of [ann, bob]) await user.click("Back to the chat");
  const usual = await text_delay(ann, bob, 5);
  for (const user of [ann, bob]) await user.click("Show the call");
  await ann.click("Camera");
  await ann.click("Share screen");
  await ann.click("Back to the chat");
  await bob.probe(() => (window.probe.gaps = {}));
  const delay = text_delay(ann, bob, 30);
  await bob.find(".call-notes", "too slow for video");
  console.log(`at 300 kbit/s a message takes up to ${usual} ms, and ${await delay} ms beside video`);
  await bob.hears(ann);
  console.log(`the longest silence was ${await bob.probe((tone) => window.probe.gaps[tone], ann.tone)} ms`);
}

await run_steps("chromium", async (new_user) => {
  const team = [await new_user(0, first), await new_user(1, second)];
  await team[0].click("Start call");
  await team[1].click("Join call");
  await all_hear(team);
  await { frozen, grown, site }[part](team, new_user);
});
