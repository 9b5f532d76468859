//! The limits on the work of converting one message or view. All are far above what Slack allows.
//!
//! The depth and the number of values are checked before a conversion starts. The output is counted
//! while it runs, and nothing more is converted once that budget is spent.

use serde_json::Value;

/// The deepest nesting of arrays and objects. A forwarded table with a list in a cell needs 18.
pub(super) const DEPTH_MAX: usize = 40;
/// The most JSON values. Slack's largest menu, with 100 groups of 100 options, has about 60,000.
pub(super) const NODES_MAX: usize = 100_000;
/// The most bytes that a conversion writes. A text counts again for each element around it.
pub(super) const OUTPUT_BYTES_MAX: usize = 8 << 20;

/// The fields of a payload that are converted. Senders may put any data of their own in others.
pub(super) const PAYLOAD_KEYS: [&str; 3] = ["text", "blocks", "attachments"];

/// The limit that a payload exceeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum OverBudget {
    /// Its arrays and objects are nested too deeply.
    #[error("the content is nested more than {} levels deep; nest fewer blocks", DEPTH_MAX)]
    Depth,
    /// It has too many values.
    #[error("the content has more than {} JSON values; send fewer blocks", NODES_MAX)]
    Nodes,
    /// Converting it writes too much.
    #[error("converting the content writes more than {} bytes; send less", OUTPUT_BYTES_MAX)]
    Output,
}

/// Checks the size of a payload's `text`, `blocks` and `attachments`, without converting them.
///
/// # Errors
/// They are nested too deeply, or have too many values.
pub fn check_budget(payload: &Value) -> Result<(), OverBudget> {
    let mut nodes = 0;
    PAYLOAD_KEYS.into_iter().try_for_each(|key| visit(&payload[key], 0, &mut nodes))
}

/// Counts a value that is inside `depth` others, and everything in it.
fn visit(value: &Value, depth: usize, nodes: &mut usize) -> Result<(), OverBudget> {
    *nodes += 1;
    if depth > DEPTH_MAX {
        return Err(OverBudget::Depth);
    }
    if *nodes > NODES_MAX {
        return Err(OverBudget::Nodes);
    }

    match value {
        Value::Array(items) => items.iter().try_for_each(|item| visit(item, depth + 1, nodes)),
        Value::Object(map) => map.values().try_for_each(|field| visit(field, depth + 1, nodes)),
        _ => Ok(()),
    }
}

/// Counts the bytes that one conversion has written.
pub(super) struct OutputBudget {
    spent_bytes: usize,
}

impl OutputBudget {
    pub(super) const fn new() -> Self {
        Self { spent_bytes: 0 }
    }

    pub(super) const fn spend(&mut self, bytes: usize) {
        self.spent_bytes = self.spent_bytes.saturating_add(bytes);
    }

    /// Fails once too much has been written. The conversion's result is then incomplete.
    pub(super) const fn check(&self) -> Result<(), OverBudget> {
        if self.spent_bytes > OUTPUT_BYTES_MAX { Err(OverBudget::Output) } else { Ok(()) }
    }
}
