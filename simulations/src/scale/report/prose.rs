//! The report's text around its tables and charts.

pub(super) const BEGIN: &str = "\
`scripts/bench scale` takes all of these measurements and writes this page and its charts. To measure only a part,
see `cargo run --release -p chatty-simulations -- scale --help`.

Every server runs the real broadcast code (`crates/replication/src/broadcast`) on a lightweight simulated
network (`simulations/src/scale`). A link has 0.2 to 1 ms of latency and up to 0.3 ms of jitter, and an fsync
takes 0.1 to 0.3 ms. Byte counts are the sizes of the encoded frames. Time is simulated, so all figures are
exactly reproducible.

Clusters of up to 64 servers are a full mesh. Larger ones are random graphs with 8 links per server, and exist
only in the simulator. Twenty servers (or all, in smaller clusters) each send one 128-byte message per second.

The figures exclude QUIC's overhead, clients and pings. Regardless of traffic, both ends of each link send a
ping every 500 ms. A ping and its reply are 19 bytes each.

";

pub(super) const CALM: &str = "\
## Cost of an event without faults

All figures are per event, summed over all links. *Payload* is the bytes of pushed events, and `Have` is the
bytes of announcements. *At first* covers the initial period, until no server has sent a prune for 6 seconds.
A *pruned* cluster starts from a feed plan that both ends of each link know, as real servers do. A *flooded*
cluster starts with every server pushing every event on every link.

";

pub(super) const AFTER_CALM: &str = "
![Copies per event](scale-copies.svg)

![Bytes per event](scale-bytes.svg)

In these runs without faults, ASKED had to be requested. One feed costs N-1 copies, which is the minimum. Two
feeds cost at most twice that, and pushing on every link of a mesh costs at most (N-1)². `scripts/test` checks
these bounds for meshes of 3 and 5 servers, and `scripts/release-check` for 25 (`chatty-simulations gates`).

In a sparse graph with d links per server, flooding costs N(d-1)+1 copies, and the hop count grows with the
logarithm of N. Two feeds take a long time to converge there, because a copy is only surplus when it crosses
another on a link, which is rare.

In a mesh with little traffic per log, announcements cost more bytes than the payload. Each of the N servers
announces each event on each of its links, in 30 bytes. That is N(N-1) announcements per event, or several
times the payload with 50 servers. With 8 links per server it is 8N, about as much as the payload in a tree.
Announcements can't be omitted: they acknowledge events, trigger repairs and prove what each disk holds. At
higher message rates, each announcement covers more events (see below).

";

pub(super) const DYING: &str = "\
## With server crashes

Every minute, 10% of the servers crash. The others notice within half a second, and each crashed server
restarts after 5 seconds with its disk intact. Small clusters run until there have been ten crashes. *On all
disks* counts the servers that were up when the event was sent and stayed up. The last column counts events
whose server crashed before they reached any other server.

";

pub(super) const AFTER_DYING: &str = "
![Time from sending until an event is on all disks](scale-time.svg)

No event that had reached a second server was lost in any of these runs. The slowest events wait either for an
announcement and its timeout (100 ms and 50 ms, plus a round trip), or for a crash to be detected.

A restarted server begins a new log. In a flooded cluster, the log's first two events cross every link, and
each receiver prunes all links except its feeds. The restarted server also exchanges every log with every peer
until those links are pruned. This causes most of the prunes. In a mesh that starts from the plan, both ends
already know who pushes what, so the only prunes are for feeds that replaced crashed servers.

The larger graphs have no plan. There, a restart costs about two prunes per link and active log. These runs
have 20 senders. With a thousand, a restart would cost 16,000 prunes of 30 bytes, each for a single log. This
is the first thing to fix before graphs of this size are used outside the simulator.

";

pub(super) const RATES: &str = "\
## At higher message rates

These runs use two feeds, and meshes start pruned. On each link, one announcement covers at least 50 ms of
events. Above about 20 events per second per log, the cost of `Have` per event therefore falls as the rate
rises.

";

pub(super) const AFTER_RATES: &str = "
A link carries at most 20 announcements per second, plus one per event to the server that wrote it.
Announcement traffic in a mesh therefore has a ceiling at any message rate: 20 N(N-1) times the number of
active logs, at 30 bytes each. With 50 servers that all send, that is 74 MB per second, or 1.5 MB per server.
It grows with the cube of N.

";

pub(super) const MEMORY: &str = "\
## Memory

These runs use complete servers (`chatty_core::replica`: broadcast, rooms and sessions) in a full mesh. Each
server has one user, and all users post in one room. Memory is measured as the number of bytes that the
derived `Hash` of a server's state reads, so no map or queue can be overlooked. Data that two servers share in
this process counts for both. Allocator overhead and the disk are excluded.

";

pub(super) const AFTER_MEMORY: &str = "
![Memory used by one server](scale-memory.svg)

Memory stops growing once the caches are full (4,096 events per log, the newest 16,384 messages and
their IDs). It depends on these bounds and on the number of servers, not on the number of messages.
`scripts/test` checks this for 3 servers, and `scripts/release-check` for 12.
";
