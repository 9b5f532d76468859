// The development entry point: the app with a fake session. `?scene=` selects the initial state, and each
// `?files=` names a server for files. `?language=` sets the language.

import "../app/app.css";
import { startLanguage } from "../app/language";
import { redraw, showScreen } from "../app/screen";
import { App } from "../app/app";
import { guardComposition } from "../app/input/ime-guard";
import { LoginScreen } from "../app/auth/login-screen";
import { type LoginStep, LoginSteps } from "../app/auth/login-steps";
import { takeReturn } from "../app/auth/provider";
import { senderFor } from "../app/auth/requests";
import { ResetScreen } from "../app/auth/password-reset";
import { type Credentials, NameTaken } from "../app/auth/sign-in-form";
import { localSettings } from "../app/local-settings";
import { addActivity } from "./activity-fixtures";
import { discussion } from "./conversation-fixtures";
import { FakeSession, entry, room } from "./fake-session";
import { InvitationScreen } from "../app/auth/invitation-screen";
import { linkOf } from "../app/util/links";

guardComposition();
const parameters = new URLSearchParams(location.search);
const fake = new FakeSession({
  history: Number(parameters.get("history") ?? 0),
  delay: Number(parameters.get("delay") ?? 40),
});
fake.fileOrigins = parameters.getAll("files");
Object.assign(window, { fake });

const open = () => {
  showScreen(() => <App session={fake} leave={() => location.reload()} />);
  return Promise.resolve();
};

const join = ({ name, fullName = "" }: Credentials) => {
  localSettings.pendingFullName = fullName;
  return name === "cid-moreau" ? Promise.reject(new NameTaken()) : open();
};

const showStep = (step: LoginStep) =>
  showScreen(() => (
    <LoginSteps
      step={step}
      session={fake}
      provider="ACME"
      send={(action) => senderFor(fake)(action).then(open)}
      resume={() => Promise.reject(new Error("expired"))}
      cancel={() => location.reload()}
    />
  ));

fake.requireFactor = () => showStep({ kind: "enrol", known: { name: fake.me } });

localSettings.language = parameters.get("language") ?? localSettings.language;
await startLanguage(redraw);
const scene = parameters.get("scene");
switch (scene) {
  case "provider":
    takeReturn();
    showScreen(() => (
      <LoginScreen
        link={null}
        provider={{ name: "ACME", reachable: true }}
        signIn={join}
        awaitApproval={() => showStep({ kind: "approval" })}
      />
    ));
    break;
  case "code":
  case "enrol":
    showStep({ kind: scene, known: { name: "bosun", password: "hardtack" } });
    break;
  case "first_login":
    showStep({ kind: scene, confirmation: { proof: "proof", name: "bosun" } });
    break;
  case "approval":
  case "expired":
    showStep({ kind: scene });
    break;
  case "renewal":
    fake.renewal = { provider: "ACME", by_ms: Date.now() + 86_400_000, is_urgent: false };
    void open();
    break;
  case "login":
    showScreen(() => <LoginScreen link={{ room: "deck" }} signIn={open} />);
    break;
  case "welcome":
    showScreen(() => <LoginScreen link={null} signIn={join} />);
    break;
  case "invite_only":
    showScreen(() => <LoginScreen link={linkOf(location.hash)} isInviteOnly signIn={open} />);
    break;
  case "invitation":
    showScreen(() => <InvitationScreen link={{ join: "secret" }} isInviteOnly signIn={open} />);
    break;
  case "reset":
    showScreen(() => <ResetScreen name="bosun" current="cook" reset={open} cancel={() => void open()} />);
    break;
  case "locked":
    showScreen(() => (
      <LoginScreen
        link={null}
        name="bosun"
        reason="This device was logged out. Log in with your password."
        signIn={() => Promise.reject(new Error("wrong name or password"))}
      />
    ));
    break;
  case "people":
    fake.profiles.addNames();
    void open();
    break;
  case "owner":
    fake.own();
    void open();
    break;
  case "administrator":
    fake.own();
    fake.chat.is_owner = false;
    fake.role = "moderator";
    void open();
    break;
  case "discussion":
    Object.assign(fake.conversation(room("deck")) ?? {}, { entries: discussion(), typing: ["cook"] });
    void open();
    break;
  case "activity":
    addActivity(fake);
    void open();
    break;
  case "claim":
    fake.identityOffer = { nick: "sam", full_name: "Sam Okafor", public_rooms: 3, private_rooms: 2 };
    void open();
    break;
  case "integrations": {
    const tagged = (tag: string, text: string) => ({
      ...entry("message", "cook", text),
      author: { account: `${tag}-cook`, nick: "cook", is_me: false, tag },
    });
    const alert = tagged("bot", "The oven is too hot");
    const quote = { state: "loaded", author: alert.author, text: "The oven is too hot", link: "" } as const;
    fake.put(entry("message", "cook", "Soup tonight"));
    fake.put(tagged("imported", "Stew again"));
    fake.put(alert);
    fake.put({ ...entry("message", "cook", "Turning it down"), quote });
    fake.own();
    void open();
    break;
  }
  case "errors":
    fake.connectionState = {
      connecting: { elapsed_ms: 25_000, errors: ["s1: connection refused", "s2: no response"] },
    };
    fake.servers = fake.servers.map((server) => ({ ...server, is_up: false, is_current: false }));
    fake.put({
      ...entry("message", "bosun", "Drop the anchor."),
      delivery: { rejected: "you are muted here" },
    });
    fake.put({
      ...entry("message", "bosun", "Drop it now."),
      delivery: { unconfirmed: "the connection was lost" },
    });
    fake.put(entry("emote", "cook", "stirs the soup"));
    fake.put(entry("info", "", "the topic is: Anchor watch from eight."));
    fake.put(
      entry("error", "", "Unknown command /jion. Did you mean /join? To send it as a message, type //jion"),
    );
    void open();
    break;
  default:
    void open();
}
