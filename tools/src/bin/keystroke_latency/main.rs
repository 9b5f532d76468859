//! Measures keystroke latency in the full-screen terminal client. See `scripts/bench keys --help`.

mod typist;
mod population;
mod phases;

use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;

use phases::{Measurements, Memory, measure};
use population::Sizes;

/// The limit for the median latency.
const MEDIAN_MAX: Duration = Duration::from_millis(10);
/// The limit for the 99th percentile.
const P99_MAX: Duration = Duration::from_millis(50);
/// How many MiB the second half of scrolling back may add. The program holds only part of the
/// history.
const GROWTH_MAX: f64 = 8.0;
/// The small baseline history.
const FEW: Sizes = Sizes { rooms: 10, lines: 1000, people: 20 };
/// The number of keys per phase in a quick run.
const FEW_KEYS: usize = 24;

/// Measures the time from a key press until `chatty` draws it, with real servers and a real
/// terminal. The phases are: idle, receiving messages, during a server failure, scrolled far back,
/// and with 1 MB pasted into the input. Runs first with 10 rooms and 1,000 messages, then with the
/// sizes given here.
///
/// Exit code 1 if the median latency exceeds 10 ms, the 99th percentile exceeds 50 ms, or memory
/// use grows with the history. A million messages temporarily need 4 GB in $TMPDIR.
#[derive(Debug, Parser)]
#[command(name = "scripts/bench keys", max_term_width = 100)]
struct Arguments {
    /// The number of rooms that the user is in.
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u16).range(2..))]
    rooms: u16,
    /// The number of messages in the current room.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1000..))]
    lines: u32,
    /// The number of members in that room.
    #[arg(long, default_value_t = 2000, value_parser = clap::value_parser!(u16).range(1..))]
    people: u16,
    /// Keys pressed in each of the five phases.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u16).range(1..))]
    keys: u16,
    /// The random seed for the keys and their timing.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Run a half-minute smoke test with 10 rooms, 1,000 messages and few keys.
    #[arg(long, conflicts_with_all = ["rooms", "lines", "people", "keys"])]
    small: bool,
}

fn main() -> ExitCode {
    let Arguments { rooms, lines, people, keys, seed, small } = Arguments::parse();
    let whole = Sizes { rooms: rooms.into(), lines: lines.into(), people: people.into() };
    let (all, keys) = if small { (vec![FEW], FEW_KEYS) } else { (vec![FEW, whole], keys.into()) };

    let mut code = ExitCode::SUCCESS;
    for sizes in all {
        match measure(sizes, keys, seed) {
            Ok(found) => {
                let broken = report(sizes, &found);
                broken.iter().for_each(|what| println!("TOO MUCH: {what}"));
                if !broken.is_empty() {
                    code = ExitCode::FAILURE;
                }
            }
            Err(reason) => {
                eprintln!("chatty-keys: {reason}");
                return ExitCode::FAILURE;
            }
        }
    }
    code
}

/// Prints the results and returns the limits that were exceeded.
fn report(sizes: Sizes, found: &Measurements) -> Vec<String> {
    let Sizes { rooms, lines, people } = sizes;
    println!("\n{rooms} rooms, one with {lines} lines and {people} people\n");
    println!("| while | keys | half within | 99 % within | all within |");
    println!("|---|---|---|---|---|");

    let mut broken = Vec::new();
    for (phase, times) in &found.keys {
        let [median, most, all] = [50, 99, 100].map(|percent| percentile(times, percent));
        let row = [median, most, all].map(|time| format!("{:.1} ms", time.as_secs_f64() * 1e3));
        println!("| {phase} | {} | {} |", times.len(), row.join(" | "));
        if median > MEDIAN_MAX || most > P99_MAX {
            broken.push(format!("a key while {phase}"));
        }
    }

    let Memory { initial: begun, half, back, peak: most, lines } = found.memory;
    println!(
        "\nchatty's memory: {begun:.1} MiB at first, {half:.1} halfway back through {lines} lines,"
    );
    println!("{back:.1} after all of them, {most:.1} at most");
    println!("a paste of 1 MB is in the box after {:.0} ms", found.paste.as_secs_f64() * 1e3);
    if back - half > GROWTH_MAX {
        broken.push(format!("memory that grows with the history: {:.1} MiB", back - half));
    }
    broken
}

/// The given percentile of `times`.
fn percentile(times: &[Duration], percent: usize) -> Duration {
    let mut times = times.to_vec();
    times.sort_unstable();
    let rank = (times.len() * percent).div_ceil(100).max(1);
    times.get(rank - 1).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn the_command_line_is_well_formed() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn p99_ignores_one_outlier_in_a_hundred() {
        let mut times = vec![Duration::from_millis(1); 99];
        times.push(Duration::from_secs(1));
        let reported = [50, 99, 100].map(|percent| percentile(&times, percent).as_millis());
        assert_eq!(reported, [1, 1, 1000]);
    }
}
