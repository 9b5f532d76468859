//! The progress bar of `chatty upload` and `chatty download`. It shows the file's name, the bytes
//! transferred and a status. It is drawn on standard error, and only if that is a terminal.

use std::time::Duration;

use chatty_client::sanitize::one_line;
use chatty_client::transfer::Progress;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

/// The `indicatif` template of the bar. `{prefix}` is the file's name. `TransferBar::set_status`
/// replaces `{msg}` before `indicatif` sees the template, so a status can have placeholders too.
const BAR_TEMPLATE: &str = "{prefix} {wide_bar} {decimal_bytes}/{decimal_total_bytes} {msg}";
/// The usual status: the transfer rate and the time left.
const RATE_STATUS: &str = "{decimal_bytes_per_sec}, {eta} left";
/// How many characters of a file's name are shown, to leave space for the bar.
const NAME_CHARS_MAX: usize = 24;
/// How often the bar is redrawn without an update, so that its rate falls while nothing arrives.
const REDRAW_INTERVAL: Duration = Duration::from_millis(250);

/// The progress bar of one file. Dropping it erases the bar.
pub struct TransferBar {
    bar: ProgressBar,
}

impl TransferBar {
    /// Starts a bar for the file called `name`, which has `size` bytes.
    pub fn new(name: &str, size: u64) -> Self {
        let mut name = one_line(name);
        if let Some((end, _)) = name.char_indices().nth(NAME_CHARS_MAX) {
            name.replace_range(end.., "…");
        }

        let bar = ProgressBar::new(size).with_prefix(name).with_finish(ProgressFinish::AndClear);
        let transfer = Self { bar };
        transfer.set_status(RATE_STATUS);
        if !transfer.bar.is_hidden() {
            transfer.bar.enable_steady_tick(REDRAW_INTERVAL);
        }
        transfer
    }

    pub fn update(&self, progress: Progress) {
        self.bar.set_position(progress.bytes);
    }

    /// Like [`Self::update`], for an upload. Once all bytes are sent, the upload still waits for
    /// the servers to replicate the file, and the status says so.
    pub fn update_upload(&self, progress: Progress) {
        let is_all_sent = progress.bytes == progress.total;
        self.set_status(if is_all_sent { "replicating" } else { RATE_STATUS });
        self.update(progress);
    }

    /// Sets the text at the end of the bar. `status` is a piece of an `indicatif` template.
    fn set_status(&self, status: &str) {
        let template = BAR_TEMPLATE.replace("{msg}", status);
        if let Ok(style) = ProgressStyle::with_template(&template) {
            self.bar.set_style(style);
        }
    }
}
