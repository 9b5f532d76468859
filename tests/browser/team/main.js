/**
 * A team's first day: an owner and two newcomers use the web app, by its buttons alone.
 *
 *   node main.js --browser chromium|firefox --width 1366|320 --link OWNER_LINK --kill PID
 *
 * The chat must be new. PID is the server of the link, which is killed halfway. If CHATTY_SCREENSHOTS names a folder,
 * every screen that is checked is saved there in both themes.
 */

import assert from "node:assert/strict";
import { parseArgs } from "node:util";

import { launch_chromium, launch_firefox } from "../launch.js";
import * as administration from "./administration.js";
import { Checker } from "./checks.js";
import * as languages from "./languages.js";
import * as messages from "./messages.js";
import * as people from "./people.js";
import * as rooms from "./rooms.js";
import { User } from "./user.js";

const text = { type: "string" };
const { values: options } = parseArgs({ options: { browser: text, width: text, link: text, kill: text } });
const [width, server] = [Number(options.width), Number(options.kill)];
assert(options.link && width > 0 && server > 1, "--link, --width and --kill are required");

async function kill_the_server({ bob }) {
  await bob.home();
  await bob.find('.logo [data-server="s1"] .current');
  process.kill(server, "SIGKILL");
}

const STEPS = [
  rooms.set_up_the_chat,
  rooms.join_the_default_rooms,
  languages.follow_the_browser,
  people.fill_in_a_profile,
  people.find_and_message_people,
  rooms.add_someone_who_is_offline,
  kill_the_server,
  rooms.add_after_a_mention,
  rooms.add_from_a_profile_unless_blocked,
  messages.format_text,
  people.mention_and_rename,
  people.talk_in_a_group_and_its_threads,
  people.add_a_phone,
  messages.share_pictures,
  messages.add_an_emoji,
  messages.send_a_voice_message,
  rooms.use_favourites_pins_and_files,
  rooms.archive_a_room,
  administration.appoint_an_administrator,
  languages.switch_languages,
  languages.find_no_untranslated_text,
];

const is_phone = width <= 640;
const browser = await (options.browser === "firefox"
  ? launch_firefox({ is_touch: is_phone })
  : launch_chromium());
const checker = new Checker(`${options.browser}-${width}`);
const device = { viewport: { width, height: is_phone ? 640 : 820 }, hasTouch: is_phone };
const users = [];

async function new_user(name, settings = {}) {
  const context = await browser.newContext({ ...device, locale: "en-GB", timezoneId: "UTC", ...settings });
  users.push(new User(name, context, checker, is_phone));
  return users.at(-1);
}

try {
  const team = {
    ann: await new_user("Ann Lee"),
    bob: await new_user("Bob Okafor"),
    cid: await new_user("Cid Moreau", { timezoneId: "Asia/Tokyo" }),
    owner_link: options.link,
    new_user,
  };
  for (const step of STEPS) {
    console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${step.name}`);
    await step(team);
  }
} catch (error) {
  checker.problems.push(error.stack);
  await Promise.allSettled(users.map((user) => user.print_screen()));
} finally {
  await browser.close();
}
for (const problem of checker.problems) console.error(problem);
process.exitCode = checker.problems.length > 0 ? 1 : 0;
