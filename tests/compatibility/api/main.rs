//! Programs written for the released library compile and run with today's.
//!
//! This file and those in its folder name all that the crate `chatty-client` gives to programs, each
//! thing as it was released: structs are taken apart and put together field by field, enums are
//! matched without `_`, functions have their whole signatures. They are never changed, but for what a
//! later release adds: where they do not compile, somebody's program does not.
//!
//! Not held to is what only chatty's own parts use: the frames between client and server, and what
//! drives a [`chatty_core::client::Client`].

use std::path::PathBuf;

use chatty_client::{Chat, Cluster, Direct, Event, IdentityAt, Options};
use chatty_tests::TestCluster;

/// Structs whose fields are all public: each field is there, has its type, and there are no others.
macro_rules! fields {
    ($($name:ident { $($field:ident: $type:ty),* $(,)? })*) => {$(
        const _: fn($name) -> $name = |whole| {
            let $name { $($field),* } = whole;
            $(let $field: $type = $field;)*
            $name { $($field),* }
        };
    )*};
}

/// Enums: each variant is there, holds what it held, and there are no others.
macro_rules! variants {
    ($($name:ident { $(
        $variant:ident
        $(($($part:ident: $part_type:ty),*))?
        $({ $($field:ident: $field_type:ty),* })?,
    )* })*) => {$(
        const _: fn($name) -> $name = |whole| match whole {
            $($name::$variant $(($($part),*))? $({ $($field),* })? => {
                $($(let $part: $part_type = $part;)*)?
                $($(let $field: $field_type = $field;)*)?
                $name::$variant $(($($part),*))? $({ $($field),* })?
            })*
        };
    )*};
}

/// Traits that these types implement.
macro_rules! implements {
    ($($name:ty),*: $($bounds:tt)*) => {
        const _: fn() = || {
            fn implements<T: $($bounds)*>() {}
            $(implements::<$name>();)*
        };
    };
}

mod library;
mod shown;

/// What the second release added. The modules above record the first, 2919afb.
mod bc1c0b14 {
    mod client;
    mod core_types;
    mod face;
}

#[path = "6059e71f/mod.rs"]
mod v0_2;

#[path = "b1584473/mod.rs"]
mod v0_3;

#[path = "8dd73ffa/mod.rs"]
mod v0_4;

#[path = "24a32642/mod.rs"]
mod v0_5;

/// The bot of the library's documentation; it keeps its account in a file, and leaves when told to.
async fn bot(cluster: &str, account: PathBuf) -> Result<(), Box<dyn std::error::Error>> {
    let cluster = Cluster::open(cluster)?;
    let options = Options {
        nick: Some("echo".into()),
        identity: IdentityAt::File(account),
        direct: Direct::Take,
        ..Options::default()
    };
    let (chat, mut events) = Chat::connect(&cluster, options).await?;
    chat.join("lobby", 0).await?;
    while let Some(event) = events.next().await {
        match event {
            Event::Message(message) if message.text.starts_with("!echo ") => {
                let answer = format!("{}: {}", message.nick, &message.text[6..]);
                chat.send("lobby", &answer).await?;
            }
            Event::Direct(message) if message.text == "leave" => chat.leave_cluster().await,
            Event::Lost { server, why } => eprintln!("{server}: {why}; going on elsewhere"),
            _ => {}
        }
    }
    Ok(())
}

#[test]
fn a_bot_written_for_the_released_library_answers_and_leaves() {
    let cluster = TestCluster::up(3);
    let (dir, account) = (cluster.dir(), cluster.folder().join("echo.id"));
    let running = std::thread::spawn(move || {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        let done = runtime.block_on(bot(dir.to_str().expect("a readable path"), account));
        done.map_err(|error| error.to_string())
    });
    let ann = cluster.user("ann");
    let tail = ann.tail("lobby");
    ann.wait_sees("echo", "lobby");

    ann.send("lobby", "!echo hello");
    assert_eq!(tail.shows("ann: hello").1["nick"], "echo");
    ann.ok(&["dm", "echo", "leave"]);
    assert_eq!(running.join().expect("it does not panic"), Ok(()));
}
