//! Joins the lines of a client's multiline batch into one message.
//!
//! An IRC line can't contain a line break, and has a limited length. So IRCv3 lets a client send
//! one message as a *batch* of lines:
//!
//! ```text
//! BATCH +b1 draft/multiline #tea
//! @batch=b1 PRIVMSG #tea :The first line
//! @batch=b1 PRIVMSG #tea :The second li
//! @batch=b1;draft/multiline-concat PRIVMSG #tea :ne
//! BATCH -b1
//! ```
//!
//! A connection has at most one open batch. The message is sent when the batch closes.

use super::formatting::CONCAT;
use super::send::Draft;
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::names;

/// The type that the opening line gives a multiline batch.
pub(super) const MULTILINE: &str = "draft/multiline";
/// The tag of a line that continues the previous one, without a line break between them.
pub(super) const CONCAT_TAG: &str = "draft/multiline-concat";
/// The most bytes of text in a batch. [`Cap::Multiline`] announces this limit and the next.
const BYTES_MAX: usize = 4096;
/// The most lines in a batch.
const LINES_MAX: usize = 32;

/// A multiline batch that the client has opened and not closed yet.
#[derive(Debug)]
pub(super) struct Multiline {
    /// The line `BATCH +<name> draft/multiline <target>`. Its tags are those of the whole message.
    opening: Line,
    /// The command of the batch's lines, `PRIVMSG` or `NOTICE`. It is `None` before the first line.
    command: Option<String>,
    /// The texts of the lines so far, separated by LF, or by [`CONCAT`] before a continuation.
    text: String,
    line_count: usize,
    /// Whether a line was rejected. The rest of the batch is then ignored, and nothing is sent.
    is_rejected: bool,
}

fn invalid(text: &str) -> Error {
    Error::fail(&["MULTILINE_INVALID"], text)
}

fn too_long(code: &str, limit: usize) -> Error {
    Error::fail(&[code, &limit.to_string()], "The message is too long. Split it.")
}

impl Multiline {
    fn new(opening: Line) -> Self {
        Self { opening, command: None, text: String::new(), line_count: 0, is_rejected: false }
    }

    /// The name that the client has given the batch.
    fn name(&self) -> &str {
        self.opening.param(0).trim_start_matches('+')
    }

    /// The channel or nick that the message is addressed to.
    fn target(&self) -> &str {
        self.opening.param(2)
    }

    /// Appends a line's text, after checking that the line belongs in this batch and fits.
    fn add(&mut self, line: &Line) -> Outcome {
        let target = line.param(0);
        let text = line.param(1);
        let continues = line.tag(CONCAT_TAG).is_some();
        if line.tag("batch") != Some(self.name()) {
            return Err(invalid("That batch is not open"));
        }

        if !names::same(target, self.target()) {
            let context = ["MULTILINE_INVALID_TARGET", self.target(), target];
            return Err(Error::fail(&context, "Every line must have the batch's target"));
        }
        let command = self.command.get_or_insert_with(|| line.command.clone());
        if *command != line.command {
            return Err(invalid("A batch can't mix PRIVMSG and NOTICE"));
        }
        if continues && text.is_empty() {
            return Err(invalid("A blank line can't continue another"));
        }

        if self.line_count > 0 {
            self.text.push(if continues { CONCAT } else { '\n' });
        }
        self.text.push_str(text);
        self.line_count += 1;

        if self.line_count > LINES_MAX {
            return Err(too_long("MULTILINE_MAX_LINES", LINES_MAX));
        }
        // `CONCAT` is only a marker, so it doesn't count as text.
        if self.text.len() - self.text.matches(CONCAT).count() > BYTES_MAX {
            return Err(too_long("MULTILINE_MAX_BYTES", BYTES_MAX));
        }
        Ok(())
    }
}

impl<H: Host> Connection<H> {
    /// The label that the response to a line must carry, if any. A client labels a command in order
    /// to recognize the response. A batch has its label on the opening line, but is answered after
    /// the closing line.
    pub(crate) fn label_of(&self, line: &Line) -> Option<String> {
        let labeled_line = match (line.command.as_str(), &self.messages.multiline) {
            // The line opens a batch.
            ("BATCH", None) if line.param(0).starts_with('+') && line.param(1) == MULTILINE => {
                return None;
            }
            // The line closes a batch.
            ("BATCH", Some(batch)) if line.param(0).starts_with('-') => &batch.opening,
            _ => line,
        };
        labeled_line
            .tag("label")
            .filter(|_| self.client.has(Cap::LabeledResponse))
            .map(str::to_owned)
    }

    /// Handles `BATCH +<name> draft/multiline <target>`, which opens a batch, and `BATCH -<name>`,
    /// which closes it and sends its message. Any error discards the batch that was open.
    pub(crate) async fn batch(&mut self, line: &Line) -> Outcome {
        let sign_and_name = line.param(0);
        let open_batch = self.messages.multiline.take();

        if sign_and_name.starts_with('+') {
            let is_another_open = open_batch.is_some_and(|batch| !batch.is_rejected);
            if line.param(1) != MULTILINE || is_another_open {
                return Err(invalid("Only one batch can be open, and it must be draft/multiline"));
            }
            self.messages.multiline = Some(Box::new(Multiline::new(line.clone())));
            return Ok(());
        }

        let batch =
            open_batch.filter(|batch| sign_and_name.strip_prefix('-') == Some(batch.name()));
        let batch = batch.ok_or_else(|| invalid("That batch is not open"))?;
        if batch.is_rejected {
            return Ok(());
        }
        if batch.text.trim().is_empty() {
            return Err(invalid("The message has no text"));
        }

        let is_notice = batch.command.as_deref() == Some("NOTICE");
        let draft = Draft { line: &batch.opening, is_notice, text: &batch.text };
        let outcome = self.send_draft(draft, batch.target()).await;
        self.report_draft(draft, outcome)
    }

    /// Adds a `PRIVMSG` or a `NOTICE` to the open batch, and reports any error to the client.
    pub(super) fn add_to_multiline(&mut self, line: &Line) -> Outcome {
        let outcome = match &mut self.messages.multiline {
            Some(batch) if batch.is_rejected => Ok(()),
            Some(batch) => {
                let outcome = batch.add(line);
                batch.is_rejected = outcome.is_err();
                outcome
            }
            None => Err(invalid("That batch is not open")),
        };
        self.client.report("BATCH", outcome)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn capability_announces_the_limits() {
        assert_eq!(Cap::Multiline.value(), format!("max-bytes={BYTES_MAX},max-lines={LINES_MAX}"));
    }
}
