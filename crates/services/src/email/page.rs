//! Renders the body of an email, a list of [`Block`]s, as plain text and as HTML.
//!
//! Blocks hold raw text, which may come from users. This file does all the escaping. It also passes
//! texts through `plain`, which replaces control characters other than line breaks.

use chatty_core::types::text::plain;

/// One part of the body of an email.
pub(super) enum Block {
    /// Ordinary text.
    Paragraph(String),
    /// A quoted chat message with a link to it. `text` is `None` if the email doesn't show it.
    Message { heading: String, text: Option<String>, link: String },
    /// A prominent link.
    Button { label: String, link: String },
    /// Small print. If there is a `link`, the text is its label.
    Footer { text: String, link: Option<String> },
}

/// Removes line breaks and control characters from a text, such as a name or a subject.
pub(super) fn one_line(text: &str) -> String {
    plain(text).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Escapes a text for HTML content or a quoted attribute. Line breaks become `<br>`.
fn escape(text: &str) -> String {
    let text = plain(text).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    text.replace('"', "&quot;").replace('\n', "<br>")
}

/// An HTML link. `style` is inline CSS, and is not escaped.
fn anchor(label: &str, link: &str, style: &str) -> String {
    format!(r#"<a href="{}" style="{style}">{}</a>"#, escape(link), escape(label))
}

impl Block {
    fn to_plain(&self) -> String {
        match self {
            Self::Paragraph(text) | Self::Footer { text, link: None } => one_line(text),
            Self::Message { heading, text, link } => {
                let text = plain(text.as_deref().unwrap_or_default());
                let quoted: String = text.lines().map(|line| format!("> {line}\n")).collect();
                format!("{}\n{quoted}{link}", one_line(heading))
            }
            Self::Button { label, link } | Self::Footer { text: label, link: Some(link) } => {
                format!("{}\n{link}", one_line(label))
            }
        }
    }

    fn to_html(&self) -> String {
        match self {
            Self::Paragraph(text) => format!("<p>{}</p>", escape(text)),
            Self::Message { heading, text, link } => format!(
                r#"<p style="border-left:3px solid #c9ced6;padding-left:12px">{}<br>{}</p>"#,
                anchor(heading, link, "color:#1f5fc4;font-weight:600;text-decoration:none"),
                escape(text.as_deref().unwrap_or_default()),
            ),
            Self::Button { label, link } => {
                let style = "display:inline-block;padding:10px 18px;border-radius:6px;\
                             background:#1f5fc4;color:#fff;font-weight:600;text-decoration:none";
                format!(r#"<p style="margin:24px 0">{}</p>"#, anchor(label, link, style))
            }
            Self::Footer { text, link } => {
                let content = match link {
                    Some(url) => anchor(text, url, "color:inherit"),
                    None => escape(text),
                };
                format!(r#"<p style="font-size:13px;color:#5f6672">{content}</p>"#)
            }
        }
    }
}

/// Renders the plain-text body, with a blank line between blocks.
pub(super) fn to_plain(blocks: &[Block]) -> String {
    blocks.iter().map(Block::to_plain).collect::<Vec<_>>().join("\n\n") + "\n"
}

/// Renders the HTML body as a whole document. `language` is a tag such as `en`, and is not escaped.
pub(super) fn to_html(language: &str, title: &str, blocks: &[Block]) -> String {
    let title = escape(title);
    let body = blocks.iter().map(Block::to_html).collect::<Vec<_>>().join("\n");
    format!(
        r#"<!doctype html>
<html lang="{language}">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>{title}</title></head>
<body><div style="max-width:560px;margin:auto;padding:16px;font:16px/1.5 system-ui,sans-serif;overflow-wrap:anywhere">
<h1 style="font-size:20px">{title}</h1>
{body}
</div></body>
</html>
"#
    )
}
