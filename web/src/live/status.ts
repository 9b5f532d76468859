// Types and summaries for the servers' status, which is the JSON that `chatty status` prints.

export interface Link {
  server: string;
  state: string;
  rtt_ms: number;
  behind: number;
}

export interface Room {
  room: string;
  messages: number;
}

/** A server's status. If it is down, only its name, address, state and reason are present. */
export interface Status {
  server: string;
  address: string;
  state: string;
  reason?: string;
  standing?: string;
  uptime_s?: number;
  sessions?: number;
  lag?: number;
  certificate_days_left?: number;
  links?: Link[];
  rooms?: Room[];
}

export const isUp = (status: Status) => status.state !== "down";

/** The number of sessions on all servers. */
export const sessionCount = (all: Status[]) => all.reduce((sum, one) => sum + (one.sessions ?? 0), 0);

/** The message count of the server that has the most. */
export const messageCount = (all: Status[]) =>
  Math.max(0, ...all.map((one) => (one.rooms ?? []).reduce((sum, room) => sum + room.messages, 0)));

/** The link between two servers. If their reports differ, the worse one is returned. */
export function linkOf(a: Status, b: Status): Link | null {
  const reported = [a, b].flatMap((one) =>
    (one.links ?? []).filter((link) => link.server === (one === a ? b : a).server),
  );
  if (!isUp(a) || !isUp(b)) return null;
  return reported.find((link) => link.state !== "up") ?? reported[0] ?? null;
}

/** Lists the servers' names: `s1, s2 and s3`. */
export function namesOf(all: Status[]): string {
  const names = all.map((one) => one.server);
  const last = names.pop() ?? "";
  return names.length ? `${names.join(", ")} and ${last}` : last;
}

const plural = (count: number, one: string, many: string) => `${String(count)} ${count === 1 ? one : many}`;

export const formatUsers = (count: number) => plural(count, "user", "users");

export interface Summary {
  title: string;
  more: string;
  /** Whether users are affected. */
  isBad: boolean;
}

/** Summarizes the cluster's health in a headline. */
export function summarize(all: Status[]): Summary {
  const [up, down] = [all.filter(isUp), all.filter((one) => !isUp(one))];
  if (!up.length)
    return { title: "All servers are down.", more: "Messages are queued on users' devices.", isBad: true };
  const hasQuorum = 2 * up.length > all.length;
  const more = `${replicationOf(up)} ${formatUsers(sessionCount(all))} ${sessionCount(all) === 1 ? "is" : "are"} connected.`;
  const notReady = up.find((one) => one.state !== "ready");
  const cut = pairsOf(up).find(([a, b]) => linkOf(a, b)?.state !== "up");
  if (down.length) {
    const others = hasQuorum
      ? `${namesOf(up)} ${up.length > 1 ? "are" : "is"} still running.`
      : `Only ${namesOf(up)} ${up.length > 1 ? "are" : "is"} running.`;
    return {
      title: `${namesOf(down)} ${down.length > 1 ? "are" : "is"} down. ${others}`,
      more,
      isBad: !hasQuorum,
    };
  }
  if (notReady) return { title: `${notReady.server}: ${notReady.state}.`, more, isBad: false };
  if (cut)
    return {
      title: `${namesOf(cut)} can't reach each other.`,
      more: `Both still accept messages. ${more}`,
      isBad: false,
    };
  return { title: "All servers are healthy.", more, isBad: false };
}

function replicationOf(up: Status[]): string {
  const lag = up.reduce((sum, one) => sum + (one.lag ?? 0), 0);
  if (lag) return `${plural(lag, "event is", "events are")} waiting to be replicated.`;
  return `${namesOf(up)} ${up.length > 1 ? "have" : "has"} every message on disk.`;
}

/** All unordered pairs. */
export function pairsOf<T>(all: T[]): [T, T][] {
  return all.flatMap((a, at) => all.slice(at + 1).map((b): [T, T] => [a, b]));
}
