//! Prints what `/search`, `/thread` and `/goto` open, once it has loaded.

use chatty_client::sanitize::one_line;
use chatty_view::{
    ActiveConversation, HistoryState, MessageStatus, RequestStatus, SearchState, Snapshot,
    TextSpan, Thread,
};

use super::transcript::{label, render};
use crate::output::clock::format_time;
use crate::output::printer::Paint;
use crate::terminal::widgets::search_results::summary;

/// How many entries are printed before and after the message that `/goto` opens.
const CONTEXT: usize = 3;

/// What has been printed so far.
#[derive(Default)]
pub struct Listings {
    /// While a search is pending, how many of its results are printed already.
    awaited_results: Option<usize>,
    /// The link of the first message of the thread that was printed, while it is open.
    thread: Option<String>,
    /// The serial number of the last jump.
    jump: Option<u64>,
}

impl Listings {
    /// Prints the results after the first `printed` when they arrive.
    pub const fn expect_results(&mut self, printed: usize) {
        self.awaited_results = Some(printed);
    }

    /// Returns the lines to print.
    pub fn update(&mut self, snapshot: &Snapshot, paint: Paint) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(search) =
            snapshot.search.as_ref().filter(|search| search.status != RequestStatus::Pending)
            && let Some(printed) = self.awaited_results.take()
        {
            lines.extend(results(search, printed, paint));
        }

        let Some(active) = &snapshot.active else { return lines };
        match &active.thread {
            Some(thread) => lines.extend(self.thread(thread, paint)),
            None => lines.extend(self.thread.take().map(|_| "You left the thread.".to_owned())),
        }
        lines.extend(self.jump(active, paint));
        lines
    }

    fn thread(&mut self, thread: &Thread, paint: Paint) -> Vec<String> {
        let entries = || thread.root.iter().chain(&thread.replies);
        let first = entries().find_map(|entry| entry.link.clone()).unwrap_or_default();
        if thread.history == HistoryState::Loading
            || thread.root_status == MessageStatus::Loading
            || self.thread.replace(first.clone()) == Some(first)
        {
            return Vec::new();
        }

        let heading = match thread.root {
            _ if thread.history != HistoryState::Complete => "Thread, without its oldest replies:",
            Some(_) => "Thread:",
            None => "Thread, whose first message is gone:",
        };
        let mut lines = vec![heading.to_owned()];
        lines.extend(entries().flat_map(|entry| render(entry, paint)));
        lines.push("Your messages now go to this thread. Type /thread to leave it.".to_owned());
        lines
    }

    fn jump(&mut self, active: &ActiveConversation, paint: Paint) -> Vec<String> {
        let focus =
            active.focus.filter(|focus| self.jump.replace(focus.serial) != Some(focus.serial));
        let entries: Vec<_> =
            active.entries.iter().filter(|entry| entry.author.is_some()).collect();
        let found =
            focus.and_then(|focus| entries.iter().position(|entry| entry.id == focus.entry));
        let Some(at) = found else { return Vec::new() };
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

fn results(search: &SearchState, printed: usize, paint: Paint) -> Vec<String> {
    let mut last = one_line(&summary(search));
    if matches!(search.status, RequestStatus::Failed(_)) {
        return vec![format!("! {last}")];
    }

    let numbered = (1..).zip(&search.hits).skip(printed).map(|(number, hit): (usize, _)| {
        let time = format_time(hit.time_ms);
        let location = label(hit.conversation, &hit.name);
        let text = hit.excerpt.iter().map(|span| {
            let bold = if matches!(span, TextSpan::Highlight(_)) { "1" } else { "" };
            paint.text(bold, &one_line(&span.to_plain()))
        });
        let nick = paint.nick(&hit.author.label());
        let text = text.collect::<String>();
        format!("{number}. {} {nick} in {location}: {text}", paint.dim(&time))
    });

    if !search.hits.is_empty() {
        last.push_str(" Type /goto and a number to open one.");
    }
    if search.has_more {
        last.push_str(" Type /search for more.");
    }
    numbered.chain([last]).collect()
}
