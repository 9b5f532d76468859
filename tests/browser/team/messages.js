// The steps about what messages can contain. Bob reads what the others send to `general`.

import assert from "node:assert/strict";

import { GIF, picture } from "./pictures.js";

const MENU = "Attach or format";

export async function format_text({ ann, bob, cid }) {
  for (const user of [ann, bob, cid]) await user.open("general");
  await ann.click(MENU, "Show formatting");
  for (const [button, text, element] of [
    ["Bold", "Compressor", ":is(b, strong)"],
    ["Table", "Pump", "table th"],
  ]) {
    await ann.click(button);
    await ann.page.keyboard.type(text);
    await ann.click("Send");
    await bob.find(`.log .text ${element}`, text);
  }
  await ann.send("@bob-okafor\n```rust\nlet pump = 2;\n```");
  for (const user of [ann, bob]) await user.find(".syntax-keyword", "let");
  await ann.check("formatting");
}

async function attach(user, files) {
  await user.click(MENU);
  await user.choose_files("Attach a file", files);
  await user.find("dialog .file-name");
  await user.submit("Send");
}

export async function share_pictures({ bob, cid }) {
  const backgrounds = ["skyblue", "wheat", "transparent"];
  await attach(
    cid,
    await Promise.all(backgrounds.map((colour, at) => picture(cid, `pier-${at + 1}.png`, colour))),
  );
  await bob.see_images(".album .preview img", 3);
  await bob.check("album");
  await bob.click(/^View pier-2/, "Next");
  await bob.find("dialog .file-name", "pier-3");
  // The black disc would be invisible on the viewer's own background.
  await bob.find('dialog img[style*="white"]');
  await bob.check("viewer");
  await bob.submit("Close");

  await attach(cid, GIF);
  await bob.role("button", "Pause GIF").waitFor();
  const shown = bob.role("button", "View lamp.gif").locator("img").last();
  const size = await shown.evaluate(async (image) => (await (await fetch(image.src)).blob()).size);
  assert.equal(size, GIF.buffer.length, "the timeline shows the animation, and not a still of it");
}

export async function add_an_emoji({ ann, bob }) {
  await ann.click(MENU, "Emoji", "Custom emoji");
  await ann.choose_files("Choose an image", await picture(ann, "buoy.png", "gold"));
  await ann.find(".emoji-image img");
  await ann.fill("Emoji name", "buoy");
  await ann.click("Add emoji");
  await ann.find("dialog li", ":buoy:");
  await ann.check("custom-emoji");
  await ann.click("Close");
  await ann.fill("Search emoji", "buoy");
  await (await ann.find("dialog img.custom-emoji")).click();
  await ann.click("Send");
  await bob.see_images('.log img.custom-emoji[alt=":buoy:"]');
}

export async function send_a_voice_message({ bob, cid }) {
  await cid.click(MENU, "Record a voice message");
  await cid.find("body", /0:(?!00)\d\d \/ 5:00/);
  await cid.check("recording");
  await cid.click("Stop", "Send");
  // Without a sound card, Firefox plays only muted sound.
  await bob.page.locator(".voice-message audio").evaluate((audio) => (audio.muted = true));
  await bob.click("Play voice message");
  await bob.page.waitForFunction(() => document.querySelector(".voice-message audio")?.played.length > 0);
  await bob.check("conversation");
}
