//! Builds the two texts that the timeline shows for a file that is attached to a message. They
//! surround the message's own text, which is the file's caption:
//!
//! ```text
//! [file: chart.png, 1.2 MB] Our route  uploading 40%
//! ```

use chatty_view::{FileStatus, FileSummary};

use crate::terminal::theme::Theme;
use crate::terminal::wrap::StyledSpan;
use crate::transfers::{RESUME_HINT, percent};

/// The label before the caption, with the file's name and size.
pub fn label(file: &FileSummary, theme: &Theme) -> StyledSpan<'static> {
    // `text_with` returns the label followed by a caption, which is empty here.
    StyledSpan::new(file.attachment().text_with(""), theme.accent)
}

/// The note after the caption, which says why the file can't be downloaded yet. Returns `None` once
/// a server has the whole file, and while no server has reported its state.
pub fn state_note(file: &FileSummary, theme: &Theme) -> Option<StyledSpan<'static>> {
    // Progress and errors are known only for the user's own uploads.
    let own_upload = file.upload.as_ref();
    let error = own_upload.and_then(|upload| upload.error.as_ref());

    let (text, style) = match file.state {
        FileStatus::Uploading => match own_upload {
            Some(upload) => {
                (format!("uploading {}%", percent(upload.sent_bytes, file.size)), theme.dim)
            }
            None => ("uploading".to_owned(), theme.dim),
        },
        FileStatus::Incomplete => match error {
            Some(reason) => (format!("upload failed: {reason}; {RESUME_HINT}"), theme.alert),
            None => ("upload not finished".to_owned(), theme.dim),
        },
        FileStatus::Unreachable => ("not available right now".to_owned(), theme.dim),
        FileStatus::Lost => ("lost".to_owned(), theme.alert),
        _ => return None,
    };
    Some(StyledSpan::new(text, style))
}
