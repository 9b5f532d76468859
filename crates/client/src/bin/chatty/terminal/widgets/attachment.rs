//! A message's file: its label, and its state unless it is stored.

use chatty_view::{FileStatus, FileSummary};

use crate::terminal::theme::Theme;
use crate::terminal::wrap::StyledSpan;
use crate::transfers::{RESUME_HINT, percent};

/// What precedes the caption.
pub fn label(file: &FileSummary, theme: &Theme) -> StyledSpan<'static> {
    StyledSpan::new(file.attachment().text_with(""), theme.accent)
}

/// What follows the caption while the file can't be saved.
pub fn state_note(file: &FileSummary, theme: &Theme) -> Option<StyledSpan<'static>> {
    let (text, style) = match (file.state, &file.upload) {
        (FileStatus::Uploading, Some(upload)) => {
            (format!("uploading {}%", percent(upload.sent_bytes, file.size)), theme.dim)
        }
        (FileStatus::Uploading, None) => ("uploading".to_owned(), theme.dim),
        (FileStatus::Incomplete, upload) => {
            match upload.as_ref().and_then(|upload| upload.error.as_ref()) {
                Some(reason) => (format!("upload failed: {reason}; {RESUME_HINT}"), theme.alert),
                None => ("upload not finished".to_owned(), theme.dim),
            }
        }
        _ => return None,
    };
    Some(StyledSpan::new(text, style))
}
