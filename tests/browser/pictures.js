/** Takes the pictures of `docs/pictures`. `scripts/dev pictures` runs it. */

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { ann, bob, cluster, folder, new_user, run, start_servers } from "./journey.js";
import { create_room, set_up_the_chat } from "./team/rooms.js";

const PICTURES = fileURLToPath(new URL("../../docs/pictures", import.meta.url));
const cid = await new_user("Cid Moreau", 1000);
const convert = (...args) => execFileSync("convert", args);

async function capture(user, name) {
  const file = join(folder, `${name}.png`);
  writeFileSync(file, await user.page.screenshot({ animations: "disabled" }));
  return file;
}

async function picture(user, name) {
  await user.page.mouse.move(0, 0);
  convert(await capture(user, name), "-strip", "+dither", "-colors", "255", `${PICTURES}/guide-${name}.png`);
}

async function open_menu(user, text) {
  await (await user.read(text)).press("Enter");
}

async function talk(user, text) {
  await user.send(text);
  for (const reader of [ann, bob]) await reader.read(text.slice(-15));
}

async function meet() {
  const team = { ann, owner_link: start_servers() };
  await set_up_the_chat(team, { checks: false });
  await ann.page.setViewportSize({ width: 900, height: 640 });
  await ann.click("Invite people", "Create link");
  const second = await ann.top.getByLabel("Invitation link").inputValue();
  await ann.click("Close");
  for (const [user, link] of new Map([[bob, team.invitation]]).set(cid, second)) {
    await user.visit(link);
    await user.fill("Your name", user.name);
    await user.click("Join");
    await user.is_in("general");
  }
  await create_room(ann, "on-call", "Private");
  await ann.open("general");
}

async function plan_the_week() {
  await talk(cid, "The new pump arrives on **Friday**. Who can help to carry it in?");
  await talk(bob, "I can, from two o'clock.");
  await talk(ann, "Thanks! I'll book the van and bring the tools.");
  for (const user of [ann, bob]) await user.click("Not now");
  await open_menu(ann, "from two");
  await picture(ann, "menu");
  await ann.click("React with 👍");
  await open_menu(cid, "book the van");
  await cid.click("Reply in thread");
  await cid.page.locator(".panel textarea").fill("We also need the long hose from the workshop.");
  await cid.page.keyboard.press("Enter");
  await cid.open("random");
  await cid.send("@ann-lee is there any cake left?");
  await ann.find(".rooms li button.unread", "random");
  await ann.read("1 reply");
  await bob.read("1 reply");
  await ann.lose(".message-alert button");
  await ann.click("No thanks");
  await picture(ann, "room");
  await picture(bob, "phone-room");
  await bob.home();
  await picture(bob, "phone-home");
  await bob.open("general");
}

async function catch_up() {
  await ann.from_home(/^Activity/);
  await ann.find(".open-item", "cake");
  await picture(ann, "activity");
  await (await ann.find(".open-item", "long hose")).click();
  await ann.find(".panel .message", "long hose");
  await picture(ann, "thread");
  await (await ann.find(".panel-header > :last-child")).click();
  await ann.open("general");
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
  await bob.open("general");
  await show_servers("Three servers. Both users are connected to s1.");
  await exchange(ann, "I'm about to pull the plug on our server.", "Both users are connected to s1.");
  cluster("kill", "s1");
  await exchange(bob, "Go ahead. Is anyone still there?", "s1 has just been killed (SIGKILL).");
  await exchange(ann, "It's already off, and I can still read you.", "The chat goes on without s1.");
  await show_servers("Both have moved to another server by themselves.");
  convert("-loop", "0", ...frames, "+dither", "-layers", "Optimize", `${PICTURES}/failover.gif`);
}

await run([meet, plan_the_week, catch_up, survive_a_crash]);
