//! The report's text around its tables and charts.

pub(super) const BEGIN: &str = "\
`scripts/scale` measures all of it and writes this page
and its drawings; `cargo run --release -p chatty-simulations -- scale --help` says how to measure a part.

The real core of every server (`crates/core/src/node/broadcast`) runs on a light virtual network
(`simulations/src/scale`): a link takes 0.2 to 1 ms and up to 0.3 ms of jitter, an fsync 0.1 to 0.3 ms, bytes
are those of the encoded frames. Time is virtual, so all figures repeat exactly. Up to 64 servers are
linked each to each; larger clusters are random graphs of 8 links a server, which exist in the simulator
only. Twenty servers (all, if there are fewer) say a message of 128 bytes each second. Left out are QUIC's
own overhead, clients, and pings: a ping and its answer, 19 bytes each, every 500 ms from both ends of
each link, whatever is said.

";

pub(super) const CALM: &str = "\
## What an event costs without faults

Everything is for one event, on all links together. *Payload* are the bytes of pushed events, `Have` those of
announcements. *At first* is the time until no server has told another to stop pushing for 6 seconds.
*Pruned* begins by a plan that both ends of a link know (servers do so), *flooded* with everybody pushing
everything to everybody.

";

pub(super) const AFTER_CALM: &str = "
![Copies of an event](scale-copies.svg)

![Bytes of an event](scale-bytes.svg)

Without a fault ASKED was asked for in these runs. One feed costs the N-1 copies that are the least
possible, two at most twice that, all at most (N-1)² in a mesh. `scripts/test` holds the meshes of 3 and 5
to it, and `scripts/release-check` that of 25 (`chatty-simulations gates`).

Over few links a flood is N(d-1)+1 copies with d links a server, and hops grow with the logarithm of N. Two
feeds take long to settle there: a copy too many is one that crosses another on a link, and that is
seldom.

Announcements cost more bytes than the payload in meshes where each log says little: each of N servers tells
each of its links of each event, in 30 bytes. That is N(N-1) prefixes an event in a mesh, and with 50
servers several times the payload; over 8 links it is 8 N, about as much as the payload of a tree. They are
the acknowledgements, the repair and the proof of what every disk holds, so they are not left out. When more
is said, one announcement covers more of it (see below).

";

pub(super) const DYING: &str = "\
## While servers die

Each minute 10 % of the servers die, noticed by the others within half a second, and come back after 5
seconds as new runs with their disks. Small clusters run until ten have died. *On all disks* counts the
servers that were there when it was said and stayed; an event that its server took with it before it
reached another one is counted in the last column.

";

pub(super) const AFTER_DYING: &str = "
![From being said to being on all disks](scale-time.svg)

Nothing that another server had was lost in any of these runs. The last events come late because they wait
for an announcement and its time-out (100 and 50 ms, and a round trip), or for a death to be noticed.

A new run is a new log. Where it begins flooded, its first two events go over every link, and each receiver
tells all links but its feeds to stop; and whoever comes back is pushed every log by everybody and pushes
every log to everybody until it is told. That makes most prunes. In a mesh that begins by the plan both
ends know beforehand who pushes what, and what is left are the feeds that took the place of the dead.
In the larger graphs there is no plan: who comes back costs some two prunes for each of its links and each
log in which something is said. Here 20 servers speak; a thousand would make that 16,000 prunes of 30
bytes, each for one log, which is the first thing to mend before graphs of this size leave the simulator.

";

pub(super) const RATES: &str = "\
## When more is said

Feeds 2; meshes begin pruned. On each link, one announcement tells of all that half a tenth of a second or
more brought, so from some 20 events a second in each log on `Have` costs the less the more is said.

";

pub(super) const AFTER_RATES: &str = "
A link carries at most 20 announcements a second, beside one for each event to its own server, so all
announcements of a mesh have a ceiling, however much is said: 20 N(N-1) times the logs in which something is
said, 30 bytes each. With 50 servers that all speak it is 74 MB a second, 1.5 MB for each server, and it
grows with the cube of N.

";

pub(super) const MEMORY: &str = "\
## Memory

Whole servers this time (`chatty_core::replica`: broadcast, rooms, sessions), linked each to each, with a
person at each who is in one room; all of them talk. What a server holds is the number of bytes that the
`Hash` of its state goes through: it is derived for all of it, so no map or queue can be forgotten, and what
two servers share in this process counts in both. What an allocator adds is not in it, nor is a disk.

";

pub(super) const AFTER_MEMORY: &str = "
![What one server holds in memory](scale-memory.svg)

Once the bounds are full (4,096 events of each log, the newest 16,384 lines, 262,144 message ids) nothing
grows any more: memory goes with the bounds and with how many servers there are, not with what was said.
`scripts/test` holds a cluster of 3 to that, and `scripts/release-check` one of 12.
";
