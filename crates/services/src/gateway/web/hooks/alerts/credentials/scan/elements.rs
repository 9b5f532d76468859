//! Finds the credentials in XML, such as `<password>abc</password>`.

use std::ops::Range;

use super::{Sensitivity, looks_generated};

pub(super) fn find(text: &str) -> Vec<Range<usize>> {
    let mut credentials = Vec::new();
    let mut searched = 0;
    for (bracket, _) in text.match_indices('<') {
        if bracket >= searched
            && let Some(credential) = content_of_element(text, bracket)
        {
            searched = credential.end;
            credentials.push(credential);
        }
    }
    credentials
}

/// The position of the content of the element that starts at `bracket`, if that is a credential.
fn content_of_element(text: &str, bracket: usize) -> Option<Range<usize>> {
    let (tag, plain_content) = text[bracket + 1..].split('<').next()?.split_once('>')?;
    let name = tag.split_whitespace().next()?;
    let is_credential = match Sensitivity::of(name) {
        Sensitivity::Harmless => false,
        Sensitivity::Key => looks_generated(plain_content),
        Sensitivity::Secret | Sensitivity::Credential => true,
    };
    if !is_credential || name.starts_with('/') {
        return None;
    }

    let start = bracket + "<".len() + tag.len() + ">".len();
    let rest = &text[start..];
    if rest.starts_with("<![CDATA[") {
        let length = rest.find("]]>").map_or(rest.len(), |end| end + "]]>".len());
        return Some(start..start + length);
    }

    // Without its end tag, `<password>` is a placeholder in a message.
    let end_tag = rest[plain_content.len()..].strip_prefix("</")?;
    let has_content = end_tag.starts_with(name) && !plain_content.trim().is_empty();
    has_content.then_some(start..start + plain_content.len())
}
