/** Takes the pictures of `docs/pictures`, with the sample team. `scripts/dev pictures` runs it. */

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { ann, bob, cluster, folder, new_user, run } from "./journey.js";

const PICTURES = fileURLToPath(new URL("../../docs/pictures", import.meta.url));
const ROOM = "dockyard";
/** Ann's window. In a narrower one, the sidebar's headings are cut off. */
const WINDOW = { width: 1024, height: 640 };
/** Her window while a panel is open beside the room. */
const WIDE_WINDOW = { width: 1200, height: 640 };
const clara = await new_user("Clara Weiß", 1000);
const convert = (...args) => execFileSync("convert", args);

async function capture(user, name) {
  await user.page.mouse.move(0, 0);
  const file = join(folder, `${name}.png`);
  writeFileSync(file, await user.page.screenshot({ animations: "disabled" }));
  return file;
}

async function picture(user, name) {
  convert(await capture(user, name), "-strip", "+dither", "-colors", "255", `${PICTURES}/guide-${name}.png`);
}

async function open_menu(user, text) {
  await (await user.read(text)).press("Enter");
}

async function dismiss_offers(user) {
  const offers = user.page.locator(".banner").getByRole("button", { name: /^(Not now|No thanks)$/ });
  while ((await offers.count()) > 0) await offers.first().click();
}

async function talk(user, text) {
  await user.send(text);
  for (const reader of [ann, bob]) await reader.read(text.slice(-15));
}

async function meet() {
  cluster("up");
  execFileSync(process.env.CHATTY_TEAM, ["--dir", join(folder, "chat")]);
  for (const [nick, user] of Object.entries({ clara, ann, bob })) {
    await user.visit("http://127.0.0.1:7400");
    await (await user.find("form input")).fill(nick);
    await (await user.find("[type=password]")).fill("correct horse");
    await user.page.keyboard.press("Enter");
    await user.find(".sidebar .rooms li, .conversation-header");
    await user.open("general");
    for (const room of ["canteen", ROOM]) {
      await user.send(`/join ${room}`);
      await user.is_in(room);
    }
  }
  await ann.page.setViewportSize(WINDOW);
}

async function plan_the_week() {
  await talk(clara, "The new pump arrives on **Friday**. Who can help to carry it in?");
  await talk(bob, "I can, from two o'clock.");
  await talk(ann, "Thanks! I'll book the van and bring the tools.");
  await dismiss_offers(ann);
  await open_menu(ann, "from two");
  await picture(ann, "menu");
  await ann.click("React with 👍");
  await open_menu(clara, "book the van");
  await clara.click("Reply in thread");
  await clara.page.locator(".panel textarea").fill("We also need the long hose from the workshop.");
  await clara.page.keyboard.press("Enter");
  await clara.open("canteen");
  await clara.send("@ann is there any cake left?");
  await ann.find(".rooms li button.unread", "canteen");
  await ann.read("1 reply");
  await bob.read("1 reply");
  await ann.lose(".message-alert button");
  for (const user of [ann, bob]) await dismiss_offers(user);
  await picture(ann, "room");
  await picture(bob, "phone-room");
  await bob.home();
  await picture(bob, "phone-home");
  await bob.open(ROOM);
}

async function catch_up() {
  await ann.page.setViewportSize(WIDE_WINDOW);
  await ann.from_home(/^Activity/);

  // The sample team's reports come first, which only moderators see.
  const mention = await ann.find(".open-item", "cake");
  await mention.evaluate((item) => item.closest("li").scrollIntoView({ block: "start" }));
  await picture(ann, "activity");
  await (await ann.find(".open-item", "long hose")).click();
  await ann.find(".panel .message", "long hose");
  await picture(ann, "thread");

  // Closing the thread returns to Activity.
  const close_panel = async () => (await ann.find(".panel-header > :last-child")).click();
  await close_panel();
  await ann.find(".open-item", "cake");
  await close_panel();
  await ann.lose(".panel");
  await ann.page.setViewportSize(WINDOW);
  await ann.open(ROOM);
}

async function survive_a_crash() {
  const frames = [];
  const frame = async (caption, seconds) => {
    const sides = await Promise.all([capture(ann, "left"), capture(bob, "right")]);
    const file = join(folder, `frame-${frames.length}.png`);
    const bar = "-gravity north -splice 0x56 -fill white -font DejaVu-Sans -pointsize 26 -annotate +0+13";
    convert(...sides, "-background", "#1f2933", "+smush", "8", ...bar.split(" "), caption, file);
    frames.push("-delay", String(seconds * 100), file);
  };
  const exchange = async (user, text, caption) => {
    await user.composer.fill(text);
    await frame(caption, 1);
    await talk(user, text);
    await user.lose(".log .message .state");
    await frame(caption, 1.5);
  };
  const show_servers = async (caption) => {
    await (await ann.find(".open-connection")).click();
    await sleep(500);
    await frame(caption, 3);
    await ann.page.keyboard.press("Escape");
  };
  await bob.from_home("Connection details");
  await bob.find("dialog[open]", /s1\s*Connected/);
  await bob.page.keyboard.press("Escape");
  await bob.open(ROOM);
  await show_servers("Three servers. Both users are connected to s1.");
  await exchange(ann, "I'm about to pull the plug on our server.", "Both users are connected to s1.");
  cluster("kill", "s1");
  await exchange(bob, "Go ahead. Is anyone still there?", "s1 has just been killed (SIGKILL).");
  await exchange(ann, "It's already off, and I can still read you.", "The chat goes on without s1.");
  await show_servers("Both have moved to another server by themselves.");
  convert("-loop", "0", ...frames, "+dither", "-layers", "Optimize", `${PICTURES}/failover.gif`);
}

await run([meet, plan_the_week, catch_up, survive_a_crash]);
