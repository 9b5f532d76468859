//! The lines that `chatty --plain` prints for `/search`, `/thread` and `/goto`.
//!
//! These commands load their results in the background, and the results then stay in every snapshot
//! of the view. [`Listings`] looks at each snapshot, and prints each result once, as soon as it has
//! loaded. A *jump* is a `/goto` to a message, which the snapshot reports as the conversation's
//! `focus`.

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
const CONTEXT_ENTRIES: usize = 3;
/// The SGR parameter (the number in an ANSI sequence) for bold text.
const BOLD: &str = "1";

/// Remembers which search results, thread and jump have been printed.
#[derive(Default)]
pub struct Listings {
    /// While search results are awaited, how many of them to skip because an earlier page printed
    /// them. `None` if no results are awaited.
    results_to_skip: Option<usize>,
    /// The open thread once it has been printed, identified by the link of its first message.
    printed_thread: Option<String>,
    /// The serial number of the last jump that was printed.
    printed_jump: Option<u64>,
}

impl Listings {
    /// Prepares to print search results when they arrive, skipping the first `printed` of them.
    pub const fn expect_results(&mut self, printed: usize) {
        self.results_to_skip = Some(printed);
    }

    /// Returns the lines for the results in `snapshot` that have not been printed yet.
    pub fn update(&mut self, snapshot: &Snapshot, paint: Paint) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(search) = &snapshot.search
            && search.status != RequestStatus::Pending
            && let Some(skipped) = self.results_to_skip
        {
            self.results_to_skip = None;
            lines.extend(search_lines(search, skipped, paint));
        }

        let Some(active) = &snapshot.active else { return lines };
        if let Some(thread) = &active.thread {
            lines.extend(self.update_thread(thread, paint));
        } else if self.printed_thread.is_some() {
            self.printed_thread = None;
            lines.push("You left the thread.".to_owned());
        }

        lines.extend(self.update_jump(active, paint));
        lines
    }

    /// Returns the lines of the open thread, unless it is still loading or has been printed.
    fn update_thread(&mut self, thread: &Thread, paint: Paint) -> Vec<String> {
        if thread.history == HistoryState::Loading || thread.root_status == MessageStatus::Loading {
            return Vec::new();
        }

        // The root is the message that starts the thread. It is absent if it was deleted.
        let entries = || thread.root.iter().chain(&thread.replies);
        let first_link = entries().find_map(|entry| entry.link.clone()).unwrap_or_default();
        if self.printed_thread.as_ref() == Some(&first_link) {
            return Vec::new();
        }
        self.printed_thread = Some(first_link);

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

    /// Returns the lines for the target of a jump and the entries around it, unless that jump has
    /// been printed.
    fn update_jump(&mut self, active: &ActiveConversation, paint: Paint) -> Vec<String> {
        let Some(focus) = active.focus else { return Vec::new() };
        if self.printed_jump == Some(focus.serial) {
            return Vec::new();
        }
        self.printed_jump = Some(focus.serial);

        // Leave out the entries without an author, which are made by this client.
        let entries: Vec<_> =
            active.entries.iter().filter(|entry| entry.author.is_some()).collect();
        let Some(target) = entries.iter().position(|entry| entry.id == focus.entry) else {
            return Vec::new();
        };

        let mut lines = vec!["The message, marked with >, and those around it:".to_owned()];
        let first = target.saturating_sub(CONTEXT_ENTRIES);
        let last = target + CONTEXT_ENTRIES;
        for (index, entry) in entries.iter().enumerate().take(last + 1).skip(first) {
            let mark = if index == target { "> " } else { "" };
            lines.extend(render(entry, paint).iter().map(|line| format!("{mark}{line}")));
        }

        if active.has_unloaded_newer {
            lines.push("New messages are paused. Type /goto to return to them.".to_owned());
        }
        lines
    }
}

/// The numbered search results after the first `skipped`, followed by a summary. If the search
/// failed, the summary is the error.
fn search_lines(search: &SearchState, skipped: usize, paint: Paint) -> Vec<String> {
    let mut footer = one_line(&summary(search));
    if matches!(search.status, RequestStatus::Failed(_)) {
        return vec![format!("! {footer}")];
    }

    let mut lines = Vec::new();
    for (index, hit) in search.hits.iter().enumerate().skip(skipped) {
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

/// Formats a search result as `2. 23:31:07 ann in #tea: at five`, with the matching words in bold.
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
