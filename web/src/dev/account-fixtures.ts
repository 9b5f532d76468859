// Fixtures for the fake session: devices, users, rooms and imported identities.

import type {
  DeviceSummary,
  DirectoryRoom,
  IdentitySummary,
  RoomRestrictions,
  RoomSummary,
  UserSummary,
} from "../types";
import { MINUTE, NOW } from "./conversation-fixtures";

export const devices = (nick: string): DeviceSummary[] => [
  { id: "here", name: "Chrome on Linux 5120", since_ms: NOW - 5 * MINUTE, is_current: true, app_name: null },
  { id: "lost", name: `${nick}'s phone`, since_ms: NOW - 90_000 * MINUTE, is_current: false, app_name: null },
];

export const users = (): UserSummary[] =>
  ["bosun", "cook", "radio", "skipper", "stowaway"].map((nick, nth) => ({
    account: `account-${nick}`,
    nick,
    is_registered: nth < 3,
    presence: nth % 2 ? { offline: { since_ms: NOW - nth * 100 * MINUTE } } : "online",
    rooms: nth,
    role: nth ? (nth === 3 ? "moderator" : "member") : "founder",
    suspended: nick === "stowaway" ? "your account is suspended: no ticket" : null,
  }));

export const rooms = (): RoomSummary[] =>
  ["deck", "engine-room", "galley"].map((name, nth) => ({
    id: `room-${name}`,
    name,
    members: 6 - nth,
    moderators: nth % 2 ? 0 : 1,
  }));

export const identities = (): IdentitySummary[] =>
  ["cook", "captain", "weather"].map((name, nth) => ({
    id: `imported-${name}`,
    name,
    source: "slack:T01",
    source_id: `U0${String(nth + 1)}`,
    is_bot: name === "weather",
    holder: nth ? null : "cook",
    public_rooms: 3,
    private_rooms: 2 - nth,
    full_name: name === "captain" ? "Sam Okafor" : "",
    email: name === "weather" ? "" : `${name}@example.org`,
    is_deactivated: false,
    invitations: name === "captain" ? ["00000000002a"] : [],
  }));

export const directory = (): DirectoryRoom[] =>
  (
    [
      ["cargo", "What is in which hold, and who signed for it", 4],
      ["deck", "Anchor watch from eight.", 6],
      ["galley", "", 5],
      ["tea-time", "Biscuits at four", 1],
    ] as const
  ).map(([name, topic, members]) => ({
    id: `room-${name}`,
    name,
    topic,
    members,
    is_archived: false,
    is_default: false,
    can_be_default: true,
  }));

export const restrictions = (room: string): RoomRestrictions => ({
  room,
  key: "hardtack",
  limit: 40,
  is_topic_locked: true,
  voiced: ["cook"],
  ban_masks: ["pirate*!*@*"],
  except_masks: [],
  invite_masks: [],
});
