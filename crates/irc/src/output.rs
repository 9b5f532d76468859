//! Buffers the lines that are waiting to be written to a client, and labels the replies among them.
//!
//! A line is either a *reply* to the client's current command, or is independent of it, like
//! another user's message. A *batch* is a group of lines between `BATCH +name` and `BATCH -name`,
//! each with the tag `batch=name`. A whole batch can count as one reply.
//!
//! A client can put a *label* on a command, and then expects that label on exactly one line:
//!
//! - If the command has no reply, on an `ACK` line.
//! - If it has one reply, on that reply.
//! - If it has several, on a batch around them.
//!
//! The case is only known when the command ends. So the output is held back until then, and
//! [`Output::end_label`] adds the tags to the lines that are already rendered.

use std::ops::Range;

use crate::line::{Message, push_tag};

/// The usual size of the messages that a client in a busy room gets at once. An empty buffer
/// reserves this much for them.
const BURST_BYTES: usize = 8 * 1024;

/// The lines that are waiting to be written to one client.
#[derive(Debug, Default)]
pub(crate) struct Output {
    /// The rendered lines. Their memory goes with them when they are taken.
    bytes: Vec<u8>,
    /// The command that is running, if it has a label.
    labeled: Option<LabeledCommand>,
    /// How many batches have been given a name.
    batch_count: u32,
}

/// A running command that has a label.
#[derive(Debug)]
struct LabeledCommand {
    label: String,
    /// Where its replies are in [`Output::bytes`]. Each range is one line or one whole batch.
    replies: Vec<Range<usize>>,
}

impl Output {
    /// Adds a line that is not a reply to the current command.
    pub(crate) fn send(&mut self, message: &Message) {
        message.render(&mut self.bytes);
    }

    /// Adds rendered lines that are not a reply to the current command.
    pub(crate) fn send_rendered(&mut self, lines: &[u8]) {
        if self.bytes.is_empty() {
            self.bytes.reserve(BURST_BYTES);
        }
        self.bytes.extend_from_slice(lines);
    }

    /// Adds a reply to the current command.
    pub(crate) fn reply(&mut self, message: &Message) {
        let start = self.len();
        self.send(message);
        self.mark_reply(start);
    }

    /// Marks what was added since [`Self::len`] returned `start` as one reply. That must be a
    /// single line or a whole batch.
    pub(crate) fn mark_reply(&mut self, start: usize) {
        if let Some(command) = &mut self.labeled
            && start < self.bytes.len()
        {
            command.replies.push(start..self.bytes.len());
        }
    }

    /// The number of bytes that are waiting.
    pub(crate) const fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Allocates a name for a new batch.
    pub(crate) fn new_batch(&mut self) -> String {
        self.batch_count = self.batch_count.wrapping_add(1);
        format!("b{}", self.batch_count)
    }

    /// Takes the lines to write. While a labeled command runs, it takes none, because they may
    /// still need tags.
    pub(crate) fn take(&mut self) -> Vec<u8> {
        if self.is_labeled() { Vec::new() } else { std::mem::take(&mut self.bytes) }
    }

    /// Whether a labeled command is running.
    pub(crate) const fn is_labeled(&self) -> bool {
        self.labeled.is_some()
    }

    /// Starts collecting the replies to a command that has this label.
    pub(crate) fn begin_label(&mut self, label: &str) {
        self.labeled = Some(LabeledCommand { label: label.to_owned(), replies: Vec::new() });
    }

    /// Ends the labeled command, if there is one, and puts its label in the output. `server` is the
    /// sender of any lines that this adds.
    pub(crate) fn end_label(&mut self, server: &str) {
        let Some(LabeledCommand { label, replies }) = self.labeled.take() else { return };
        match replies.as_slice() {
            [] => self.send(&Message::new(server, "ACK").tag("label", &label)),
            [reply] => {
                let tail = self.bytes.split_off(reply.start);
                self.push_tagged("label", &label, &tail);
            }
            [first, ..] => self.wrap_replies(server, &label, first.start, &replies),
        }
    }

    /// Puts a labeled batch around several replies, the first of which is at `tail_start`. Other
    /// lines between the replies stay where they are, but don't belong to the batch.
    fn wrap_replies(
        &mut self,
        server: &str,
        label: &str,
        tail_start: usize,
        replies: &[Range<usize>],
    ) {
        // Remove everything from the first reply on, and add it back piece by piece.
        let tail = self.bytes.split_off(tail_start);
        let batch = self.new_batch();
        let opening = Message::new(server, "BATCH").tag("label", label);
        self.send(&opening.param(format!("+{batch}")).param("labeled-response"));

        let mut copied_until = 0;
        for reply in replies {
            let start = reply.start - tail_start;
            let end = reply.end - tail_start;
            self.bytes.extend_from_slice(&tail[copied_until..start]);
            self.push_in_batch(&batch, &tail[start..end]);
            copied_until = end;
        }

        self.send(&Message::new(server, "BATCH").param(format!("-{batch}")));
        self.bytes.extend_from_slice(&tail[copied_until..]);
    }

    /// Appends a rendered reply as a part of `batch`. If the reply is a batch itself, only its
    /// first and last lines get the tag, because the lines between them belong to that inner batch.
    fn push_in_batch(&mut self, batch: &str, reply: &[u8]) {
        let without_final_newline = &reply[..reply.len() - 1];
        let newline = without_final_newline.iter().rposition(|byte| *byte == b'\n');
        let (earlier_lines, last_line) = reply.split_at(newline.map_or(0, |at| at + 1));

        if !earlier_lines.is_empty() {
            self.push_tagged("batch", batch, earlier_lines);
        }
        self.push_tagged("batch", batch, last_line);
    }

    /// Appends rendered lines, adding a tag to the first.
    fn push_tagged(&mut self, key: &str, value: &str, lines: &[u8]) {
        let mut tag = String::new();
        push_tag(&mut tag, key, value);
        let (separator, rest) = match lines.strip_prefix(b"@") {
            // The line has tags already, and the new tag goes before them.
            Some(rest) => (b";", rest),
            None => (b" ", lines),
        };
        self.bytes.extend_from_slice(&[b"@", tag.as_bytes(), separator, rest].concat());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The output of a command with the label `a b`, with `|` in place of each line ending.
    fn labeled(write: impl FnOnce(&mut Output)) -> String {
        let mut out = Output::default();
        out.begin_label("a b");
        write(&mut out);
        assert_eq!(out.take(), b"");
        out.end_label("s");
        String::from_utf8(out.take()).unwrap().replace("\r\n", "|")
    }

    #[test]
    fn label_is_on_exactly_one_line() {
        let [other, one, two] = ["OTHER", "ONE", "TWO"].map(|command| Message::new("", command));
        assert_eq!(labeled(|out| out.send(&other)), "OTHER|@label=a\\sb :s ACK|");
        let single = labeled(|out| {
            out.send(&other);
            out.reply(&one.clone().tag("t", "1"));
        });
        assert_eq!(single, "OTHER|@label=a\\sb;t=1 ONE|");
        let several = labeled(|out| {
            out.reply(&one);
            out.send(&other);
            // These three lines stand for an inner batch, which is one reply.
            let start = out.len();
            [&two, &other, &two].into_iter().for_each(|line| out.send(line));
            out.mark_reply(start);
        });
        assert_eq!(
            several,
            "@label=a\\sb :s BATCH +b1 labeled-response|@batch=b1 ONE|OTHER|\
             @batch=b1 TWO|OTHER|@batch=b1 TWO|:s BATCH -b1|"
        );
    }
}
