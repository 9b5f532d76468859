//! Collects the lines that a client sends between `BATCH +name draft/multiline` and `BATCH -name`
//! into one message.

use super::formatting::CONCAT;
use super::send::Draft;
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::names;

/// The type of the batch.
pub(super) const MULTILINE: &str = "draft/multiline";
/// The tag of a line that continues the previous one.
pub(super) const CONCAT_TAG: &str = "draft/multiline-concat";
/// The limits of a batch, which the capability's value repeats.
const BYTES_MAX: usize = 4096;
const LINES_MAX: usize = 32;

/// An open batch.
#[derive(Debug)]
pub(super) struct Multiline {
    /// The line that opened it.
    start: Line,
    /// The command of its lines, once it has one.
    command: Option<String>,
    text: String,
    lines: usize,
    /// Whether it was rejected, so that its remaining lines are ignored.
    is_rejected: bool,
}

fn invalid(text: &str) -> Error {
    Error::fail(&["MULTILINE_INVALID"], text)
}

fn too_long(code: &str, limit: usize) -> Error {
    Error::fail(&[code, &limit.to_string()], "The message is too long. Split it.")
}

impl Multiline {
    fn name(&self) -> &str {
        self.start.param(0).trim_start_matches('+')
    }

    /// Appends a line's text, after checking that the line belongs in this batch and fits.
    fn add(&mut self, line: &Line) -> Outcome {
        let target = line.param(0);
        let text = line.param(1);
        let continues = line.tag(CONCAT_TAG).is_some();
        if line.tag("batch") != Some(self.name()) {
            return Err(invalid("That batch is not open"));
        }

        if !names::same(target, self.start.param(2)) {
            let context = ["MULTILINE_INVALID_TARGET", self.start.param(2), target];
            return Err(Error::fail(&context, "Every line must have the batch's target"));
        }
        let command = self.command.get_or_insert_with(|| line.command.clone());
        if *command != line.command {
            return Err(invalid("A batch can't mix PRIVMSG and NOTICE"));
        }
        if continues && text.is_empty() {
            return Err(invalid("A blank line can't continue another"));
        }

        if self.lines > 0 {
            self.text.push(if continues { CONCAT } else { '\n' });
        }
        self.text.push_str(text);
        self.lines += 1;

        if self.lines > LINES_MAX {
            return Err(too_long("MULTILINE_MAX_LINES", LINES_MAX));
        }
        if self.text.len() - self.text.matches(CONCAT).count() > BYTES_MAX {
            return Err(too_long("MULTILINE_MAX_BYTES", BYTES_MAX));
        }
        Ok(())
    }
}

impl<H: Host> Connection<H> {
    /// The label that the response to a line must carry. A batch has its label on the opening line,
    /// but is answered after the closing line.
    pub(crate) fn label_of(&self, line: &Line) -> Option<String> {
        let labeled = match (line.command.as_str(), &self.messages.multiline) {
            ("BATCH", None) if line.param(0).starts_with('+') && line.param(1) == MULTILINE => {
                return None;
            }
            ("BATCH", Some(batch)) if line.param(0).starts_with('-') => &batch.start,
            _ => line,
        };
        labeled.tag("label").filter(|_| self.client.has(Cap::LabeledResponse)).map(str::to_owned)
    }

    pub(crate) async fn batch(&mut self, line: &Line) -> Outcome {
        let reference = line.param(0);
        let open = self.messages.multiline.take();
        if reference.starts_with('+') {
            if line.param(1) != MULTILINE || open.is_some_and(|batch| !batch.is_rejected) {
                return Err(invalid("Only one batch can be open, and it must be draft/multiline"));
            }
            let start = line.clone();
            let text = String::new();
            let batch = Multiline { start, command: None, text, lines: 0, is_rejected: false };
            self.messages.multiline = Some(Box::new(batch));
            return Ok(());
        }

        let batch = open.filter(|batch| reference.strip_prefix('-') == Some(batch.name()));
        let batch = batch.ok_or_else(|| invalid("That batch is not open"))?;
        if batch.is_rejected {
            return Ok(());
        }
        if batch.text.trim().is_empty() {
            return Err(invalid("The message has no text"));
        }

        let is_notice = batch.command.as_deref() == Some("NOTICE");
        let draft = Draft { line: &batch.start, is_notice, text: &batch.text };
        let outcome = self.send_draft(draft, batch.start.param(2)).await;
        self.report_draft(draft, outcome)
    }

    /// Adds a `PRIVMSG` or a `NOTICE` to the open batch.
    pub(super) fn add_to_multiline(&mut self, line: &Line) -> Outcome {
        let outcome = match &mut self.messages.multiline {
            Some(batch) if batch.is_rejected => Ok(()),
            Some(batch) => batch.add(line).inspect_err(|_| batch.is_rejected = true),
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
