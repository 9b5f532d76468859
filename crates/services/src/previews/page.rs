//! Builds a link preview from a page's HTML: its title, its description and the name of its site.
//!
//! [`preview`] works out the page's character encoding, decodes the page, and collects its
//! *fields*: the text of the `title` element, and the values of certain `meta` elements. For
//! example, `<meta property="og:title" content="Tea">` is the field `og:title` with the value
//! `Tea`. These `og:*` fields, which the Open Graph protocol defines, are preferred to plain ones.

use std::collections::BTreeMap;

use chatty_core::chat::features::timeline::previews::PagePreview;
use chatty_core::types::strings::invisible::is_layout_control;
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use html5gum::emitters::callback::{CallbackEmitter, CallbackEvent};
use html5gum::{Span, Tokenizer};

const SITE_CHARS_MAX: usize = 60;
const TITLE_CHARS_MAX: usize = 150;
const DESCRIPTION_CHARS_MAX: usize = 300;
/// The names of the `meta` elements whose `content` attribute is collected.
const META_KEYS: [&str; 5] =
    ["og:site_name", "og:title", "og:description", "description", "content-type"];

/// Collects a page's fields. The keys are those in [`META_KEYS`], `title` for the `title` element,
/// and `charset` for `<meta charset=...>`. For each key, the first value that is not blank counts.
fn collect_fields(html: &str) -> BTreeMap<String, String> {
    let to_text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let mut fields = BTreeMap::new();
    let mut add = |key: &str, value: String| {
        if !value.trim().is_empty() {
            fields.entry(key.to_owned()).or_insert(value);
        }
    };

    // The name of the last start tag, until an end tag follows, and the name of the last attribute.
    let mut tag = Vec::new();
    let mut attribute = Vec::new();
    // The key and the `content` of the current `meta` element. They can come in either order.
    let mut key = None;
    let mut content = None;

    // An SVG image can have a `title` element too, which is not the page's title.
    let mut open_svgs = 0_usize;

    // The tokenizer passes what it finds to this callback. Its default emitter is not used, because
    // that queues an error for each invalid character, at a hundred times the character's size.
    let mut emitter = CallbackEmitter::new(|event: CallbackEvent<'_>, _: Span<()>| {
        match event {
            CallbackEvent::OpenStartTag { name } => {
                tag = name.to_vec();
                key = None;
                content = None;
            }
            CallbackEvent::AttributeName { name } => attribute = name.to_vec(),
            CallbackEvent::AttributeValue { value } if tag == b"meta" => match &*attribute {
                b"charset" => add("charset", to_text(value)),
                b"content" => content = Some(to_text(value)),
                b"property" | b"name" | b"http-equiv" => {
                    // The first of these attributes that has a known key counts.
                    key = key.or(known_key(value));
                }
                _ => {}
            },
            // This is the `>` of a start tag, so all of its attributes have been seen.
            CallbackEvent::CloseStartTag { self_closing } => {
                if tag == b"svg" && !self_closing {
                    open_svgs += 1;
                }
                if let Some((key, value)) = key.zip(content.take()) {
                    add(key, value);
                }
            }
            CallbackEvent::String { value } if tag == b"title" && open_svgs == 0 => {
                add("title", to_text(value))
            }
            CallbackEvent::EndTag { name } => {
                if name == b"svg" {
                    open_svgs = open_svgs.saturating_sub(1);
                }
                tag.clear();
            }
            _ => {}
        }

        // The callback emits no tokens. Its results are in `fields`.
        None::<()>
    });

    // Treat the content of elements such as `script` and `title` as text, not as markup.
    emitter.naively_switch_states(true);

    // The tokenizer is an iterator, and must be run to its end.
    Tokenizer::new_with_emitter(html, emitter).for_each(drop);
    fields
}

/// The entry of [`META_KEYS`] that equals `name`, in any letter case.
fn known_key(name: &[u8]) -> Option<&'static str> {
    META_KEYS.into_iter().find(|key| name.eq_ignore_ascii_case(key.as_bytes()))
}

/// The encoding that a content type such as `text/html; charset=utf-8` names.
fn encoding_in(content_type: &str) -> Option<&'static Encoding> {
    let content_type = content_type.to_ascii_lowercase();
    let (_, after_charset) = content_type.split_once("charset=")?;
    let label = after_charset.split(';').next()?;
    Encoding::for_label(label.trim_matches(['"', '\'', ' ']).as_bytes())
}

/// The encoding that a page declares in a `meta` element.
fn declared_encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    // Markup is ASCII in every encoding that a page can declare, so any single-byte encoding will
    // do for finding the declaration.
    let (html, _, _) = WINDOWS_1252.decode(bytes);
    let fields = collect_fields(&html);

    let charset = fields.get("charset").and_then(|label| Encoding::for_label(label.as_bytes()));
    let declared = charset.or_else(|| encoding_in(fields.get("content-type")?))?;

    // This turns UTF-16 into UTF-8: a page whose declaration was readable as ASCII is not UTF-16.
    Some(declared.output_encoding())
}

/// Guesses the encoding of a page that declares none.
fn guess_encoding(bytes: &[u8]) -> &'static Encoding {
    match str::from_utf8(bytes) {
        Ok(_) => UTF_8,
        // Only the last character is incomplete. The size limit may have cut it.
        Err(error) if error.error_len().is_none() => UTF_8,
        Err(_) => WINDOWS_1252,
    }
}

/// Puts a text on one line, with single spaces between its words. A text over `max_chars`
/// characters is cut there, and gets an ellipsis.
fn single_line(text: &str, max_chars: usize) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control() || is_layout_control(c));
    // Each word has at least one character, so further words would be cut off anyway.
    let line = words.filter(|word| !word.is_empty()).take(max_chars).collect::<Vec<_>>().join(" ");
    match line.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

/// Builds the preview of a page, or returns `None` if the page has no title. `host` is shown if the
/// page does not name its site. `content_type` is the HTTP header, and `bytes` is the page's HTML.
pub(super) fn preview(
    link: String,
    host: &str,
    content_type: &str,
    bytes: &[u8],
) -> Option<PagePreview> {
    let encoding = encoding_in(content_type)
        .or_else(|| declared_encoding(bytes))
        .unwrap_or_else(|| guess_encoding(bytes));
    let (html, _, _) = encoding.decode(bytes);
    let fields = collect_fields(&html);

    // Returns the first of these fields that has visible text, as a line.
    let first_of = |keys: &[&str], max_chars| {
        let texts = keys.iter().filter_map(|key| fields.get(*key));
        texts.map(|text| single_line(text, max_chars)).find(|line| !line.is_empty())
    };

    let title = first_of(&["og:title", "title"], TITLE_CHARS_MAX)?;
    let site = first_of(&["og:site_name"], SITE_CHARS_MAX)
        .unwrap_or_else(|| single_line(host, SITE_CHARS_MAX));
    let description =
        first_of(&["og:description", "description"], DESCRIPTION_CHARS_MAX).unwrap_or_default();
    Some(PagePreview::new(link, site, title, description))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the site, the title and the description of a page's preview.
    fn read(content_type: &str, html: &[u8]) -> Option<[String; 3]> {
        preview(String::new(), "host", content_type, html)
            .map(|page| [page.site, page.title, page.description])
    }

    #[test]
    fn open_graph_wins_and_scripts_are_not_markup() {
        let html = b"<script>'<title>no</title>'</script><title>Plain</title><META property='og:title' content='A &amp;\n\x01 B'>\
            <meta name=description content=About><meta property=og:site_name content=Wiki>";
        assert_eq!(read("text/html", html).unwrap(), ["Wiki", "A & B", "About"]);
        assert_eq!(read("text/html", b"<title> </title><p>text"), None);

        // A long title is cut, and the ellipsis adds one character.
        let long = format!("<title>{}</title>", "\u{e4}".repeat(999));
        assert_eq!(
            read("text/html", long.as_bytes()).unwrap()[1].chars().count(),
            TITLE_CHARS_MAX + 1
        );
    }

    #[test]
    fn title_is_found_after_images_and_an_invisible_open_graph_title() {
        for before in [
            "<svg/>",
            "<svg><svg></svg><title>Icon</title></svg>",
            "<meta property=og:title content='\x01'>",
        ] {
            let html = format!("{before}<title>Plain</title>");
            assert_eq!(read("text/html", html.as_bytes()).unwrap()[1], "Plain", "{before}");
        }
    }

    #[test]
    fn encoding_comes_from_the_header_then_the_page_then_a_guess() {
        for (content_type, html, title) in [
            ("text/html; charset=KOI8-R", &b"<meta charset=utf-8><title>\xc4\xc1</title>"[..], "да"),
            ("text/html", b"<title>\x93\xfa</title><meta charset=Shift_JIS>", "日"),
            ("text/html", b"<meta http-equiv=Content-Type content='text/html; charset=gbk'><title>\xd6\xd0</title>", "中"),
            ("text/html", b"<title>Gr\xfc\xdfe</title>", "Grüße"),
            ("text/html", "<title>Grüße</title>".as_bytes(), "Grüße"),
        ] {
            assert_eq!(read(content_type, html).unwrap()[1], title);
        }
    }
}
