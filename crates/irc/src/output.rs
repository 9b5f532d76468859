//! The lines waiting to be written to a client, and labeled responses.

use std::ops::Range;

use crate::line::{Message, push_tag};

/// The usual size of the messages that a client in a busy room gets at once.
const BATCH_BYTES: usize = 8 * 1024;

/// Rendered lines. It holds no memory once they are taken.
#[derive(Debug, Default)]
pub(crate) struct Output {
    bytes: Vec<u8>,
    /// While a labeled command runs: its label, and where its replies are. A reply is one line or one
    /// whole batch.
    label: Option<(String, Vec<Range<usize>>)>,
    batches: u32,
}

impl Output {
    /// Adds a line that is no reply to the current command.
    pub(crate) fn send(&mut self, message: &Message) {
        message.render(&mut self.bytes);
    }

    /// Adds rendered lines that are no reply to the current command.
    pub(crate) fn send_rendered(&mut self, lines: &[u8]) {
        if self.bytes.is_empty() {
            self.bytes.reserve(BATCH_BYTES);
        }
        self.bytes.extend_from_slice(lines);
    }

    /// Adds a reply to the current command.
    pub(crate) fn reply(&mut self, message: &Message) {
        let start = self.len();
        self.send(message);
        self.mark_reply(start);
    }

    /// Makes everything from this [`Self::len`] on, which is one line or one batch, a reply.
    pub(crate) fn mark_reply(&mut self, start: usize) {
        if let Some((_, replies)) = &mut self.label
            && start < self.bytes.len()
        {
            replies.push(start..self.bytes.len());
        }
    }

    pub(crate) const fn len(&self) -> usize {
        self.bytes.len()
    }

    /// A name for a new batch.
    pub(crate) fn new_batch(&mut self) -> String {
        self.batches = self.batches.wrapping_add(1);
        format!("b{}", self.batches)
    }

    /// Takes the lines to write. There are none while replies may still need their label.
    pub(crate) fn take(&mut self) -> Vec<u8> {
        if self.is_labeled() { Vec::new() } else { std::mem::take(&mut self.bytes) }
    }

    /// Whether a labeled command is running.
    pub(crate) const fn is_labeled(&self) -> bool {
        self.label.is_some()
    }

    /// Starts the response to a labeled command.
    pub(crate) fn begin_label(&mut self, label: &str) {
        self.label = Some((label.to_owned(), Vec::new()));
    }

    /// Puts the label on the only reply, on a batch around several, or on an `ACK` if there is none.
    pub(crate) fn end_label(&mut self, server: &str) {
        let Some((label, replies)) = self.label.take() else { return };
        let Some(first) = replies.first() else {
            return self.send(&Message::new(server, "ACK").tag("label", &label));
        };

        let rest = self.bytes.split_off(first.start);
        if replies.len() == 1 {
            return self.push_tagged("label", &label, &rest);
        }

        let batch = self.new_batch();
        let offset = first.start;
        let mut copied = 0;
        let open = Message::new(server, "BATCH").tag("label", &label);
        self.send(&open.param(format!("+{batch}")).param("labeled-response"));

        for reply in replies {
            let start = reply.start - offset;
            let end = reply.end - offset;
            self.bytes.extend_from_slice(&rest[copied..start]);

            // Of an inner batch, only the opening and closing lines belong to the outer one.
            let last = rest[start..end - 1].iter().rposition(|byte| *byte == b'\n');
            let last = last.map_or(start, |newline| start + newline + 1);
            if start < last {
                self.push_tagged("batch", &batch, &rest[start..last]);
            }
            self.push_tagged("batch", &batch, &rest[last..end]);
            copied = end;
        }
        self.send(&Message::new(server, "BATCH").param(format!("-{batch}")));
        self.bytes.extend_from_slice(&rest[copied..]);
    }

    /// Appends rendered lines, adding a tag to the first.
    fn push_tagged(&mut self, key: &str, value: &str, lines: &[u8]) {
        let mut tag = String::new();
        push_tag(&mut tag, key, value);
        let (separator, rest) = lines.strip_prefix(b"@").map_or((b" ", lines), |rest| (b";", rest));
        self.bytes.extend_from_slice(&[b"@", tag.as_bytes(), separator, rest].concat());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
