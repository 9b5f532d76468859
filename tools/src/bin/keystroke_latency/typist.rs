//! A simulated typist, who types at their own pace whether or not the screen keeps up.

use std::time::{Duration, Instant};

use chatty_core::rng::Rng;
use chatty_tools::pty::{Window, shows};

/// The minimum time between two letters, and the maximum random extra, in milliseconds.
const GAP_MS: u64 = 80;
const MORE_MS: u64 = 80;
/// The number of letters in one row of the composer.
const ROW: usize = 20;
/// Deletes the line before the cursor.
const CLEAR: &str = "\x15";
/// A letter that is not drawn within this time counts as lost.
const LOST: Duration = Duration::from_secs(30);

/// A simulated user at the keyboard.
pub struct Typist {
    rng: Rng,
    rows: u32,
}

impl Typist {
    pub const fn new(seed: u64) -> Self {
        Self { rng: Rng::new(seed), rows: 0 }
    }

    /// Types this many letters and returns each one's latency.
    pub fn type_letters(
        &mut self,
        window: &mut Window,
        letters: usize,
    ) -> Result<Vec<Duration>, String> {
        let mut times = Vec::new();
        while times.len() < letters {
            let row = ROW.min(letters - times.len());
            times.extend(self.type_row(window, row, || Ok(()))?);
        }
        Ok(times)
    }

    /// Types a row of letters right after `happens` has run. The row starts with a unique marker,
    /// by which its letters are found on the screen.
    pub fn type_row(
        &mut self,
        window: &mut Window,
        letters: usize,
        happens: impl FnOnce() -> Result<(), String>,
    ) -> Result<Vec<Duration>, String> {
        self.rows += 1;
        let mut row = format!("~{:04}~", self.rows);
        window.press(&row)?;
        window
            .wait_for("a new row in the box", LOST, |screen| shows(screen, &row).then_some(()))?;
        happens()?;

        let mut next = Instant::now();
        for _ in 0..letters {
            next += Duration::from_millis(GAP_MS + self.rng.below(MORE_MS));
            std::thread::sleep(next.saturating_duration_since(Instant::now()));
            let nth = u8::try_from(self.rng.below(26)).unwrap_or_default();
            row.push(char::from(b'a' + nth));
            window.press_last_of(&row)?;
        }

        let times = window.times(LOST)?;
        window.press(CLEAR)?;
        Ok(times)
    }
}
