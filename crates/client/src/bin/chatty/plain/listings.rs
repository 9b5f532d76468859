//! The lines that `chatty --plain` prints for `/search`, `/thread` and `/goto`, once their results
//! have loaded.

use chatty_client::sanitize::one_line;
use chatty_view::{
    ActiveConversation, HistoryState, MessageStatus, RequestStatus, SearchMatch, SearchState,
    Snapshot, TextSpan, Thread,
};

use super::transcript::{label, render};
use crate::output::clock::format_time;
use crate::output::printer::Paint;
use crate::terminal::widgets::search_results::summary;

/// How many entries are printed before and after the message that `/goto` opens.
const CONTEXT: usize = 3;
/// The SGR parameter for bold text.
const BOLD: &str = "1";

/// What has been printed so far.
#[derive(Default)]
pub struct Listings {
    /// While a search is pending, how many of its results are printed already.
    awaited_results: Option<usize>,
    /// Identifies the open thread once it has been printed, by the link of its first message.
    thread: Option<String>,
    /// The serial number of the last jump to a message, so that each jump is printed once.
    jump: Option<u64>,
}

impl Listings {
    /// Prepares to print search results when they arrive, skipping the first `printed` of them.
    pub const fn expect_results(&mut self, printed: usize) {
        self.awaited_results = Some(printed);
    }

    /// Returns the lines to print.
    pub fn update(&mut self, snapshot: &Snapshot, paint: Paint) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(search) = &snapshot.search
            && search.status != RequestStatus::Pending
            && let Some(printed) = self.awaited_results.take()
        {
            lines.extend(results(search, printed, paint));
        }

        let Some(active) = &snapshot.active else { return lines };
        if let Some(thread) = &active.thread {
            lines.extend(self.thread(thread, paint));
        } else if self.thread.take().is_some() {
            lines.push("You left the thread.".to_owned());
        }
        lines.extend(self.jump(active, paint));
        lines
    }

    /// The lines of a thread that has just finished loading.
    fn thread(&mut self, thread: &Thread, paint: Paint) -> Vec<String> {
        if thread.history == HistoryState::Loading || thread.root_status == MessageStatus::Loading {
            return Vec::new();
        }

        let entries = || thread.root.iter().chain(&thread.replies);
        let first_link = entries().find_map(|entry| entry.link.clone()).unwrap_or_default();
        if self.thread.as_ref() == Some(&first_link) {
            return Vec::new();
        }
        self.thread = Some(first_link);

        let heading = if thread.history != HistoryState::Complete {
            "Thread, without its oldest replies:"
        } else if thread.root.is_some() {
            "Thread:"
        } else {
            "Thread, whose first message is gone:"
        };
        let mut lines = vec![heading.to_owned()];
        lines.extend(entries().flat_map(|entry| render(entry, paint)));
        lines.push("Your messages now go to this thread. Type /thread to leave it.".to_owned());
        lines
    }

    /// The lines around the message that the user has just jumped to.
    fn jump(&mut self, active: &ActiveConversation, paint: Paint) -> Vec<String> {
        let Some(focus) = active.focus else { return Vec::new() };
        if self.jump == Some(focus.serial) {
            return Vec::new();
        }
        self.jump = Some(focus.serial);

        let entries: Vec<_> =
            active.entries.iter().filter(|entry| entry.author.is_some()).collect();
        let Some(at) = entries.iter().position(|entry| entry.id == focus.entry) else {
            return Vec::new();
        };

        let mut lines = vec!["The message, marked with >, and those around it:".to_owned()];
        let around = entries.iter().enumerate().take(at + CONTEXT + 1);
        for (index, entry) in around.skip(at.saturating_sub(CONTEXT)) {
            let mark = if index == at { "> " } else { "" };
            lines.extend(render(entry, paint).iter().map(|line| format!("{mark}{line}")));
        }

        if active.has_unloaded_newer {
            lines.push("New messages are paused. Type /goto to return to them.".to_owned());
        }
        lines
    }
}

/// The numbered search results after the first `printed`, followed by a summary.
fn results(search: &SearchState, printed: usize, paint: Paint) -> Vec<String> {
    let mut footer = one_line(&summary(search));
    if matches!(search.status, RequestStatus::Failed(_)) {
        return vec![format!("! {footer}")];
    }

    let mut lines = Vec::new();
    for (index, hit) in search.hits.iter().enumerate().skip(printed) {
        lines.push(result_line(index + 1, hit, paint));
    }

    if !search.hits.is_empty() {
        footer.push_str(" Type /goto and a number to open one.");
    }
    if search.has_more {
        footer.push_str(" Type /search for more.");
    }
    lines.push(footer);
    lines
}

fn result_line(number: usize, hit: &SearchMatch, paint: Paint) -> String {
    let mut text = String::new();
    for span in &hit.excerpt {
        let style = if matches!(span, TextSpan::Highlight(_)) { BOLD } else { "" };
        text += &paint.text(style, &one_line(&span.to_plain()));
    }

    let time = paint.dim(&format_time(hit.time_ms));
    let nick = paint.nick(&hit.author.label());
    let location = label(hit.conversation, &hit.name);
    format!("{number}. {time} {nick} in {location}: {text}")
}
