// The page: lists, conversation and people side by side if there is room, and over them whatever is open. It draws what
// the session shows, and keeps only where its person looks.

import { useCallback, useEffect, useLayoutEffect, useMemo, useReducer, useRef, useState } from "preact/hooks";
import type { Action, Snapshot } from "../types";
import { useBack } from "./input/back-button";
import { Box } from "./composer/composer";
import { call, isToBeAsked, showCalls } from "./notifications";
import { Crowd } from "./layout/member-list";
import { Head } from "./layout/conversation-header";
import { useKeyboard, useKeys, useMedia, useOutage, useTick } from "./util/hooks";
import type { Do } from "./input/shortcuts";
import { List } from "./layout/sidebar";
import { Log } from "./timeline/timeline";
import { allCalls } from "./util/unread-counts";
import { Offer, Trouble } from "./layout/banners";
import { type Open, Opened } from "./dialogs/active-dialog";
import { own } from "./local-settings";
import { Pane } from "./timeline/message-window";
import { PasswordOffer } from "./auth/password-reminder";
import type { Talk } from "./chat-session";

interface Props {
  talk: Talk;
  /** Forgets the account in this browser. */
  leave: () => void;
  /** Whether the user opened the owner's link. They are then asked to name the chat. */
  isNewOwner?: boolean;
}

export function App({ talk, leave, isNewOwner = false }: Props) {
  const [, redraw] = useReducer((drawn: number) => drawn + 1, 0);
  const draw = useCallback(() => redraw(undefined), []);
  const pane = useMemo(() => new Pane(talk), [talk]);
  const log = useRef<Log>(null);
  const box = useRef<Box>(null);
  const [open, setOpen] = useState<Open | null>(null);
  const [hasOffer, setOffer] = useState(false);
  const hasList = useMedia("(min-width: 641px)");
  const hasCrowd = useMedia("(min-width: 1001px)");
  const hasKeys = useMedia("(hover: hover)");

  const screen = pane.see(log.current?.anchor() ?? null);
  // After a reload no server has told my name yet, so the old one is shown.
  screen.me ||= own.name;
  const { active: front, conversations: list, me, connection: standing } = screen;
  const calls = allCalls(list);
  const outage = useOutage(standing);
  useTick(standing === "connected" ? 60_000 : 1000, draw);

  const act = useCallback(
    (act: Action) => {
      box.current?.flush();
      talk.act(act);
      draw();
    },
    [talk],
  );
  // With a keyboard, one goes on writing. Elsewhere the focus would bring one up, over half of the lines.
  const write = () => {
    if (hasKeys) box.current?.focus();
  };
  const go = (to: Action) => {
    setOpen(null);
    act(to);
    // After the sheet has given the focus back.
    requestAnimationFrame(write);
  };
  const run = (text: string) => {
    act({ run_command: text });
    log.current?.toNewest();
  };

  useKeyboard();
  // On a phone, Back leads from a conversation to the list, and only from there out of the app.
  useBack(hasList || open === "home" ? null : () => setOpen("home"), "bottom");
  useEffect(() => {
    own.name = me;
  }, [me]);
  // With the first picture, not after it: a change in between would not be drawn.
  useLayoutEffect(() => talk.onChange(draw), [talk]);
  useEffect(write, [hasKeys]);
  const { name: chatName, is_owner: isOwner } = screen.chat;
  useEffect(() => showCalls(calls, front?.name ?? "", chatName), [calls, front?.name, chatName]);
  useEffect(() => {
    if (isNewOwner && isOwner && chatName === null) setOpen("chat_name");
  }, [isNewOwner, isOwner]);
  useEffect(() => {
    return talk.onCall((one) => {
      call(one, (conv) => act({ open: conv }));
      if (isToBeAsked()) setOffer(true);
    });
  }, [talk]);
  useKeys((what) => carryOut(what, screen));

  function carryOut(what: Do, { conversations: list }: Snapshot) {
    if (what === "jump") setOpen("jump");
    else if (what === "next_with_news") act("next_unread");
    else if (what === "first_new") log.current?.toNew();
    else if (what === "newest") log.current?.toNewest();
    else if (what === "write") box.current?.focus();
    else if ("turn" in what) log.current?.turn(what.turn);
    else {
      const to = "nth" in what ? what.nth - 1 : list.findIndex((entry) => entry.is_active) + what.by;
      const conv = list[to]?.id;
      if (conv) act({ open: conv });
    }
  }

  const meet = ({ account, nick }: { account: string; nick: string }, beside: Element) =>
    setOpen({ what: "person", beside: beside.getBoundingClientRect(), account, nick });
  const rooms = (
    <List
      screen={screen}
      go={(conv) => go({ open: conv })}
      jump={() => setOpen("jump")}
      browse={() => setOpen({ what: "browse", name: "" })}
      invite={() => setOpen("invite_all")}
      rename={() => setOpen("chat_name")}
      me={(beside) => setOpen({ what: "me", beside: beside.getBoundingClientRect() })}
    />
  );
  const crowd = front && "room" in front.id && (
    <Crowd crowd={front.members} me={me} now={screen.clock_ms} meet={meet} />
  );

  return (
    <div class="app">
      {hasList && rooms}
      <main>
        {front && (
          <Head
            front={front}
            isMuted={list.some((entry) => entry.is_active && entry.is_muted)}
            list={list}
            openList={() => setOpen("list")}
            openCrowd={() => setOpen("crowd")}
            openRoom={(beside) => setOpen({ what: "room", beside: beside.getBoundingClientRect() })}
            pins={() => run("/pins")}
          />
        )}
        <Trouble standing={standing} sinceMs={outage} />
        {screen.offers_password && !(standing !== "connected" && "closed" in standing) && (
          <PasswordOffer isOwner={isOwner} onAccept={() => setOpen({ what: "account" })} />
        )}
        {hasOffer && <Offer onDone={() => setOffer(false)} />}
        {front && (
          <Log
            handle={log}
            front={front}
            now={screen.clock_ms}
            pane={pane}
            talk={talk}
            redraw={draw}
            deeds={{ meet, again: (again) => act({ retry: again }), drop: (drop) => act({ dismiss: drop }) }}
          />
        )}
        {front && (
          <Box
            handle={box}
            front={front}
            talk={talk}
            onThere={write}
            onSaid={() => log.current?.toNewest()}
            onKeys={() => setOpen("keys")}
            onPassword={(wish) => setOpen({ what: "account", wish })}
          />
        )}
        {!front && <p class="waiting">Loading…</p>}
      </main>
      {hasCrowd && crowd && <aside aria-label={`Members of ${front.name}`}>{crowd}</aside>}
      {open &&
        !((open === "list" || open === "home") && hasList) &&
        !(open === "crowd" && (hasCrowd || !crowd)) && (
          <Opened {...{ open, screen, talk, leave, list: rooms, crowd, act, go, command: run, setOpen }} />
        )}
    </div>
  );
}
