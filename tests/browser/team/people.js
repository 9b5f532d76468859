// The steps about profiles and finding people.

import assert from "node:assert/strict";

import { picture } from "./pictures.js";

export async function fill_in_a_profile({ bob, cid }) {
  await cid.click("Complete your profile");
  await cid.choose_files("Choose a photo", {
    name: "cid.png",
    mimeType: "image/png",
    buffer: Buffer.from("text"),
  });
  await cid.find("[role=alert]", "isn't a picture");
  await cid.choose_files("Choose a photo", await picture(cid, "cid.png", "coral"));
  await cid.find(".cropper");
  await cid.fill("Title", "Chief engineer");
  await cid.check("edit-profile");
  await cid.submit("Save");
  await cid.from_home(/profile and settings$/, "Set a status");
  await cid.fill("Status", "<b>Ashore</b>");
  await cid.check("status");
  await cid.submit("Save");

  await bob.open_profile(cid);
  await bob.find(".profile", /@cid-moreau.*Chief engineer.*<b>Ashore<\/b>/);
  await bob.see_images(".profile .avatar img");
  const [, hours, minutes] = /(\d+):(\d+) local time/.exec(
    await (await bob.find(".profile small", "local time")).innerText(),
  );
  const ahead = (hours * 60 + Number(minutes) - ((Date.now() / 60_000) % 1440) + 1440) % 1440;
  assert.equal(Math.round(ahead / 60), 9, "Cid is in Tokyo");
  await bob.check("profile");
  await bob.page.goBack();
  await bob.find(".people-directory .person-row", cid.name);
  await bob.check("people");
}

export async function find_and_message_people({ ann, bob, cid }) {
  if (bob.is_phone) await bob.from_home(/^Jump to…/);
  else await bob.page.keyboard.press("Control+k");
  await bob.pick(cid);
  await bob.is_in(cid.name);
  await bob.send("Coffee?");
  await cid.open(bob.name);
  await cid.read("Coffee?");

  await ann.from_home("New message");
  await ann.pick(bob);
  await ann.submit("Start conversation");
  await ann.is_in(bob.name);
  await ann.send("Tea?");
  await bob.open(ann.name);
  await bob.read("Tea?");

  await ann.from_home("New message");
  for (const other of [bob, cid]) await ann.pick(other);
  await ann.check("new-message");
  await ann.submit("Start conversation");
  await ann.is_in("Bob, Cid");
  await ann.send("Lunch?");
  await cid.open("Ann, Bob");
  await cid.read("Lunch?");
}
