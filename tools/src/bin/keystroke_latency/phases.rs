//! The phases of the benchmark: what happens in the background while keystroke latency is measured.

use std::time::{Duration, Instant};

use chatty_client::Cluster;
use chatty_tests::TestCluster;
use chatty_tools::pty::{Window, shows};
use nix::sys::signal::{Signal, kill};
use tokio::runtime::Runtime;

use crate::population::{self, BackgroundTraffic, ROOM, Sizes, TYPIST, Watcher, first_line};
use crate::typist::Typist;

/// How many letters are typed after each server death: two seconds' worth.
const AFTER_DEATH: usize = 16;
/// Bytes pasted.
const PASTE: usize = 1_000_000;
/// The maximum number of messages scrolled back. The program holds 5,000.
const BACK_MAX: u64 = 60_000;
/// How long to wait for older messages before pressing Page Up again.
const REPEAT_AFTER: Duration = Duration::from_millis(100);
/// The timeout for something that is certain to happen.
const TIMEOUT: Duration = Duration::from_secs(60);
/// If nothing older is seen for this long, the beginning is reached, or the program is stuck.
const STUCK: Duration = Duration::from_secs(10);

const PAGE_UP: &str = "\x1b[5~";
const ESCAPE: &str = "\x1b";
/// Moves to the end of the line and deletes everything before it.
const CLEAR_ALL: &str = "\x05\x15";

/// What was measured with one cluster.
pub struct Measurements {
    /// The keystroke latencies of each phase.
    pub keys: Vec<(&'static str, Vec<Duration>)>,
    pub memory: Memory,
    /// How long a paste took to appear in the composer.
    pub paste: Duration,
}

/// The program's memory use, in MiB.
pub struct Memory {
    /// With the room open.
    pub initial: f64,
    /// Halfway through scrolling back.
    pub half: f64,
    /// After scrolling back.
    pub back: f64,
    /// The peak, including pastes.
    pub peak: f64,
    /// The number of messages scrolled back.
    pub lines: u64,
}

/// The program, its typist and the cluster, which is dropped last.
struct Rig {
    window: Window,
    typist: Typist,
    watcher: Watcher,
    runtime: Runtime,
    sizes: Sizes,
    servers: Cluster,
    cluster: TestCluster,
}

/// Fills a new cluster, and presses this many keys in each phase.
pub fn measure(sizes: Sizes, keys: usize, seed: u64) -> Result<Measurements, String> {
    let mut desk = Rig::new(sizes, seed)?;
    desk.enter()?;
    let (begun, _) = desk.window.memory()?;
    let mut found =
        vec![("nothing else goes on", desk.typist.type_letters(&mut desk.window, keys)?)];

    let talk = BackgroundTraffic::start(&desk.runtime, &desk.servers, sizes)?;
    let times = desk.typist.type_letters(&mut desk.window, keys)?;
    talk.end(&desk.runtime)?;
    found.push(("500 lines a second come into the room", times));
    found.push(("its server has just died", desk.fail_over(keys)?));

    let newest = desk.first_line()?;
    let (half, lines) = desk.scroll_back(newest)?;
    let (back, _) = desk.window.memory()?;
    found.push(("far back in the history", desk.typist.type_letters(&mut desk.window, keys)?));
    desk.return_to(newest)?;

    let paste = desk.paste()?;
    found.push(("1 MB stands in the box", desk.typist.type_letters(&mut desk.window, keys)?));
    let (_, most) = desk.window.memory()?;
    Ok(Measurements {
        keys: found,
        memory: Memory { initial: begun, half, back, peak: most, lines },
        paste,
    })
}

impl Rig {
    fn new(sizes: Sizes, seed: u64) -> Result<Self, String> {
        let cluster = TestCluster::up(3);
        let folder = cluster.dir();
        let servers = Cluster::load(&folder).map_err(|reason| reason.to_string())?;
        let runtime = Runtime::new().map_err(|reason| reason.to_string())?;
        let identity = cluster.folder().join("typist.identity");
        eprintln!(
            "filling {} rooms, one of them with {} lines and {} people",
            sizes.rooms, sizes.lines, sizes.people
        );
        runtime.block_on(population::fill(&servers, sizes, &identity))?;

        let watcher = Watcher::start(&runtime, &servers)?;
        let identity = identity.to_string_lossy();
        let client = cluster.user(TYPIST).on("s1").command(&["--identity", &identity]);
        let window = Window::open(&client)?;
        Ok(Self { window, typist: Typist::new(seed), watcher, runtime, sizes, servers, cluster })
    }

    /// Goes to the room.
    fn enter(&mut self) -> Result<(), String> {
        let is_there = |screen: &vt100::Screen| screen.alternate_screen().then_some(());
        self.window.wait_for("chatty draws its screen", TIMEOUT, is_there)?;
        let began = Instant::now();
        loop {
            // This has no effect until the room list has arrived.
            self.window.press(&format!("{CLEAR_ALL}/join {ROOM}\r"))?;
            let lines = |screen: &vt100::Screen| first_line(&screen.contents()).map(drop);
            match self.window.wait_for("the lines of the room", Duration::from_secs(2), lines) {
                Err(reason) if began.elapsed() > TIMEOUT => return Err(reason),
                Err(_) => {}
                Ok(()) => return self.window.press(CLEAR_ALL),
            }
        }
    }

    /// Repeatedly kills the program's server and types a row right after each kill.
    fn fail_over(&mut self, keys: usize) -> Result<Vec<Duration>, String> {
        let mut times = Vec::new();
        while times.len() < keys {
            let server = self.watcher.current_server(&self.runtime)?;
            let process = self.cluster.pid(&server);
            let row = AFTER_DEATH.min(keys - times.len());
            let dies =
                || kill(process, Signal::SIGKILL).map_err(|reason| format!("{server}: {reason}"));
            times.extend(self.typist.type_row(&mut self.window, row, dies)?);
            if self.watcher.current_server(&self.runtime)? == server {
                return Err(format!("chatty is at {server}, which is dead"));
            }

            self.cluster.ok(&["start", &server]);
            self.cluster.wait_linked();
        }
        Ok(times)
    }

    /// The number of the first message on the screen.
    fn first_line(&self) -> Result<u64, String> {
        let first = |screen: &vt100::Screen| first_line(&screen.contents());
        self.window.wait_for("lines of the room", TIMEOUT, first)
    }

    /// Pages back. Returns the memory use at the halfway point and the number of messages.
    fn scroll_back(&mut self, newest: u64) -> Result<(f64, u64), String> {
        let wanted = BACK_MAX.min(self.sizes.lines * 9 / 10);
        let mut back = 0;
        let mut half = None;
        let mut moved = Instant::now();
        while back < wanted {
            self.window.press(PAGE_UP)?;
            let older = |screen: &vt100::Screen| {
                let now = newest.saturating_sub(first_line(&screen.contents())?);
                (now > back).then_some(now)
            };
            match self.window.wait_for("older lines", REPEAT_AFTER, older) {
                Ok(now) => (back, moved) = (now, Instant::now()),
                Err(reason) if moved.elapsed() > STUCK => return Err(reason),
                Err(_) => {}
            }

            if half.is_none() && back >= wanted / 2 {
                half = Some(self.window.memory()?.0);
            }
        }
        Ok((half.unwrap_or_default(), back))
    }

    /// Returns to the newest messages.
    fn return_to(&mut self, newest: u64) -> Result<(), String> {
        self.window.press(ESCAPE)?;
        // The program's own notices may appear below them.
        let about = newest.saturating_sub(100);
        self.window.wait_for("the newest lines", TIMEOUT, |screen| {
            first_line(&screen.contents()).filter(|first| *first >= about).map(drop)
        })
    }

    /// Pastes a text and returns how long its end took to appear.
    fn paste(&mut self) -> Result<Duration, String> {
        const END: &str = "the end of the paste";
        // Terminals send a return for each end of a line.
        let line = "What somebody copied from a log or a book, line after line of it.\r";
        let text = line.repeat(PASTE / line.len());
        let began = Instant::now();
        self.window.press(&format!("\x1b[200~{text}{END}\x1b[201~"))?;
        self.window.wait_for("the paste", TIMEOUT, |screen| shows(screen, END).then_some(()))?;
        let took = began.elapsed();

        // Start a new row for what is typed next.
        self.window.press("\n")?;
        Ok(took)
    }
}
