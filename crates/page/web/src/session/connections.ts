/**
 * The ways to the servers: WebSockets, opened where a server says that it takes clients.
 *
 * Asking first (`/ready`) costs a server next to nothing, so the machine may ask all at once when its own is lost. The
 * first to answer gets a connection. The others get one only if that comes to nothing. After several failures a browser
 * also delays WebSockets to a server, but not requests.
 */

/** What is told of a connection, by its number. */
export interface ConnectionListener {
  connected(conn: number): void;
  disconnected(conn: number, reason: string): void;
  message(conn: number, bytes: Uint8Array): void;
}

/** What doors need of the browser. */
export interface Network {
  fetch(url: string, how: RequestInit): Promise<Response>;
  socket(url: string, protocol: string): WebSocket;
  /** Settles when the browser has a network again; undefined if it has one. */
  offline(signal: AbortSignal): Promise<void> | undefined;
}

const PROTOCOL = "chatty-c.1";
/** How long the others wait after the first has answered, unless it fails before. */
const TURN_MS = 1000;

export class Connections {
  readonly #listener: ConnectionListener;
  readonly #network: Network;
  /** Being opened, or open. */
  readonly #open = new Map<number, { stop: AbortController; socket?: WebSocket }>();
  /** Settles when the next socket may be opened. */
  #turn: Promise<void> = Promise.resolve();

  constructor(callbacks: ConnectionListener, network: Network) {
    this.#listener = callbacks;
    this.#network = network;
  }

  /** Opens a connection to the server of that page. */
  dial(conn: number, page: string): void {
    const stop = new AbortController();
    this.#open.set(conn, { stop });
    this.#ready(page, stop.signal)
      .then(() => this.#take_turn())
      .then((next) => {
        this.#connect(conn, page, next);
      })
      .catch((error: unknown) => {
        this.#lose(conn, error instanceof Error ? error.message : String(error));
      });
  }

  send(conn: number, message: Uint8Array<ArrayBuffer>): void {
    const socket = this.#open.get(conn)?.socket;
    if (socket !== undefined && socket.readyState === socket.OPEN) socket.send(message);
  }

  /** Ends that connection. Nothing more is told of it. */
  hang_up(conn: number): void {
    const { stop, socket } = this.#open.get(conn) ?? {};
    this.#open.delete(conn);
    stop?.abort();
    socket?.close();
  }

  /** Hangs up everywhere. The numbers of connections may begin anew. */
  hang_up_all(): void {
    for (const conn of this.#open.keys()) this.hang_up(conn);
  }

  #lose(conn: number, reason: string): void {
    if (!this.#open.has(conn)) return;
    this.hang_up(conn);
    this.#listener.disconnected(conn, reason);
  }

  /** Waits until a server takes clients, or fails. */
  async #ready(page: string, signal: AbortSignal): Promise<void> {
    const ask = () =>
      this.#network.fetch(`${page}/ready`, { cache: "no-store", credentials: "omit", signal });
    const fail = () => {
      throw new Error("the server is unreachable");
    };
    const answer = await ask().catch(async () => {
      const offline = this.#network.offline(signal);
      if (offline === undefined) return fail();
      // Each try would fail, and make the next one wait longer.
      await offline;
      return ask().catch(fail);
    });
    // It must be read to its end, or the browser keeps the connection for it.
    await answer.text();
    if (!answer.ok) throw new Error("the server is not accepting connections");
  }

  async #take_turn(): Promise<() => void> {
    const before = this.#turn;
    let next: () => void = () => undefined;
    this.#turn = new Promise((resolve) => {
      next = resolve;
    });
    await before;
    return next;
  }

  #connect(conn: number, page: string, next: () => void): void {
    const connection = this.#open.get(conn);
    if (connection === undefined) {
      next();
      return;
    }
    // This comes first: a browser may refuse the socket at once, and the others must not wait for it.
    connection.stop.signal.addEventListener("abort", next);
    setTimeout(next, TURN_MS);
    const socket = this.#network.socket(`${page.replace(/^http/, "ws")}/ws`, PROTOCOL);
    connection.socket = socket;
    socket.binaryType = "arraybuffer";
    const is_current = () => this.#open.get(conn)?.socket === socket;
    let was_open = false;
    socket.onopen = () => {
      was_open = true;
      if (is_current()) this.#listener.connected(conn);
    };
    socket.onmessage = ({ data }: MessageEvent<unknown>) => {
      if (is_current() && data instanceof ArrayBuffer) this.#listener.message(conn, new Uint8Array(data));
    };
    socket.onclose = ({ reason }) => {
      next();
      if (is_current()) {
        this.#lose(conn, reason || (was_open ? "the connection was closed" : "the server is unreachable"));
      }
    };
  }
}
