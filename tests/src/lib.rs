//! Drives chatty as its users do: `chatty-server up` and `scripts/cluster` for servers, the `chatty`
//! program for clients, each a process of its own.
//!
//! [`TestCluster`] has a folder and ports of its own, and leaves nothing running. A [`Server`] is one that a test
//! begins and ends itself. [`Person`] is somebody with a client: commands, a [`Tail`] that shows a room, a [`Flow`]
//! that sends line after line, a [`Terminal`] with the session in it, a [`Browser`] with the page. Nothing here waits
//! for time to pass: [`eventually`] waits for a fact, with a bound that only a failure reaches.

mod browser;
mod client;
mod cluster;
mod docs;
mod files;
mod load;
mod ports;
pub mod powercut;
mod recorded;
mod released;
pub mod rounds;
mod server;
mod system;
mod terminal;
mod wait;

pub use browser::{Browser, Page};
pub use client::{Flow, Person, Ran, Tail, key, text, texts};
pub use cluster::{TestCluster, processes_of, programs, repository, run_script};
pub use docs::{Block, code_blocks};
pub use files::files_below;
pub use load::Load;
pub use ports::Ports;
pub use recorded::{Step, recorded, shows_as_kept, told};
pub use released::{Kept, Release, Told, released_programs};
pub use server::Server;
pub use system::{copy_folder, inside};
pub use terminal::Terminal;
pub use wait::{LONG, SHORT, eventually};
