// The page with the ship of `fake.ts`, for development: `?scene=` chooses what happens on it.

import "../app/app.css";
import { render } from "preact";
import { App } from "../app/app";
import { guardComposition } from "../app/input/ime-guard";
import { Enter } from "../app/auth/login-screen";
import { FakeSession, line } from "./fake-session";
import { Invitation } from "../app/auth/invitation-screen";
import { linkOf } from "../app/util/links";

guardComposition();
const asked = new URLSearchParams(location.search);
const ship = new FakeSession({
  history: Number(asked.get("history") ?? 0),
  delay: Number(asked.get("delay") ?? 40),
});
Object.assign(window, { ship });

const open = () => {
  render(<App talk={ship} leave={() => location.reload()} />, document.body);
  return Promise.resolve();
};

switch (asked.get("scene")) {
  case "enter":
    render(<Enter link={{ room: "deck" }} come={open} />, document.body);
    break;
  case "shut":
    render(<Enter link={linkOf(location.hash)} isShut come={open} />, document.body);
    break;
  case "invitation":
    render(<Invitation link={{ join: "secret" }} isShut come={open} />, document.body);
    break;
  case "locked":
    render(
      <Enter
        link={null}
        name="bosun"
        why="This device was logged out. Log in with your password."
        come={() => Promise.reject(new Error("wrong name or password"))}
      />,
      document.body,
    );
    break;
  case "owner":
    ship.own();
    void open();
    break;
  case "trouble":
    ship.standing = {
      connecting: { elapsed_ms: 25_000, errors: ["s1: connection refused", "s2: no response"] },
    };
    ship.servers = ship.servers.map((server) => ({ ...server, is_up: false, is_current: false }));
    ship.put({
      ...line("message", "bosun", "Drop the anchor."),
      delivery: { rejected: "you are muted here" },
    });
    ship.put({
      ...line("message", "bosun", "Drop it now."),
      delivery: { unconfirmed: "the connection was lost" },
    });
    ship.put(line("emote", "cook", "stirs the soup"));
    ship.put(line("info", "", "the topic is: Anchor watch from eight."));
    ship.put(
      line("error", "", "Unknown command /jion. Did you mean /join? To send it as a message, type //jion"),
    );
    void open();
    break;
  default:
    void open();
}
