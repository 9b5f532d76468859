/**
 * A TCP proxy on loopback that emulates a slow link. Unlike a browser's own throttling, it delays handshakes,
 * WebSockets and the service worker too. It has no packet loss and no slow start.
 */

import { once } from "node:events";
import { connect, createServer } from "node:net";
import { performance } from "node:perf_hooks";
import { setTimeout as pause } from "node:timers/promises";

/** Connections take turns with pieces of this size. */
const PIECE_BYTES = 2920;
/** How far ahead of the link a connection queues data, so that a late timer doesn't leave the link idle. */
const QUEUE_MS = 20;

const until = async (at) => at > performance.now() && pause(at - performance.now());

/** One direction of the link, which all connections share. */
class Direction {
  bytes = 0;
  #busy_until = 0;

  constructor(link) {
    this.link = link;
  }

  async carry(from, to) {
    let delivered = Promise.resolve();
    try {
      for await (const data of from) {
        for (let at = 0; at < data.length; at += PIECE_BYTES) {
          const piece = data.subarray(at, at + PIECE_BYTES);
          this.bytes += piece.length;
          this.#busy_until =
            Math.max(this.#busy_until, performance.now()) + (piece.length * 8000) / this.link.bits_per_s;
          const arrival = this.#busy_until + this.link.round_trip_ms / 2;
          delivered = delivered.then(() => until(arrival)).then(() => to.write(piece));
          await until(this.#busy_until - QUEUE_MS);
        }
      }
    } catch {
      // A reset ends the connection like a close.
    }
    await delivered;
    to.end();
  }
}

/** Listens on `port` and forwards to `target`. `link` has `bits_per_s` and `round_trip_ms`. */
export async function slow_proxy(port, target, link) {
  const [up, down] = [new Direction(link), new Direction(link)];
  const server = createServer({ noDelay: true }, async (near) => {
    near.on("error", () => undefined);
    // The TCP handshake.
    await pause(link.round_trip_ms);
    const far = connect({ host: "127.0.0.1", port: target, noDelay: true }).on("error", () => undefined);
    await Promise.all([up.carry(near, far), down.carry(far, near)]);
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return { downloaded: () => down.bytes, close: () => server.close() };
}
