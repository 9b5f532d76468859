//! Finds a page's title, description and site in its HTML.

use std::collections::BTreeMap;

use chatty_core::chat::features::timeline::previews::PagePreview;
use chatty_core::types::strings::invisible::is_layout_control;
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use html5gum::emitters::callback::{CallbackEmitter, CallbackEvent};
use html5gum::{Span, Tokenizer};

const SITE_CHARS_MAX: usize = 60;
const TITLE_CHARS_MAX: usize = 150;
const DESCRIPTION_CHARS_MAX: usize = 300;
/// The `meta` elements that are used, besides one that names the encoding.
const KEYS: [&str; 5] =
    ["og:site_name", "og:title", "og:description", "description", "content-type"];

/// The first value of each key, of `title` and of `charset`.
fn fields(html: &str) -> BTreeMap<String, String> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let mut fields = BTreeMap::new();
    let mut add = |key: &str, value: String| {
        if !value.trim().is_empty() {
            fields.entry(key.to_owned()).or_insert(value);
        }
    };
    let mut tag = Vec::new();
    let mut attribute = Vec::new();
    let mut key = None;
    let mut content = None;

    // An image has a title of its own.
    let mut is_in_svg = false;

    // The default emitter would queue an error for each invalid character, at a hundred times its size.
    let mut emitter = CallbackEmitter::new(|event: CallbackEvent<'_>, _: Span<()>| {
        match event {
            CallbackEvent::OpenStartTag { name } => {
                is_in_svg |= name == b"svg";
                (tag, key, content) = (name.to_vec(), None, None)
            }
            CallbackEvent::AttributeName { name } => attribute = name.to_vec(),
            CallbackEvent::AttributeValue { value } if tag == b"meta" => match &*attribute {
                b"charset" => add("charset", text(value)),
                b"content" => content = Some(text(value)),
                b"property" | b"name" | b"http-equiv" => {
                    key = key.or(KEYS
                        .into_iter()
                        .find(|key| value.eq_ignore_ascii_case(key.as_bytes())));
                }
                _ => {}
            },
            CallbackEvent::CloseStartTag { .. } => {
                key.zip(content.take()).into_iter().for_each(|(key, value)| add(key, value))
            }
            CallbackEvent::String { value } if tag == b"title" && !is_in_svg => {
                add("title", text(value))
            }
            CallbackEvent::EndTag { name } => {
                is_in_svg &= name != b"svg";
                tag.clear();
            }
            _ => {}
        }
        None::<()>
    });

    emitter.naively_switch_states(true);
    Tokenizer::new_with_emitter(html, emitter).for_each(drop);
    fields
}

fn encoding_in(content_type: &str) -> Option<&'static Encoding> {
    let content_type = content_type.to_ascii_lowercase();
    let label = content_type.split_once("charset=")?.1.split(';').next()?;
    Encoding::for_label(label.trim_matches(['"', '\'', ' ']).as_bytes())
}

/// A text on one line, and cut to a length.
fn line(text: &str, max: usize) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control() || is_layout_control(c));
    let line = words.filter(|word| !word.is_empty()).take(max).collect::<Vec<_>>().join(" ");
    line.char_indices()
        .nth(max)
        .map_or_else(|| line.clone(), |(end, _)| format!("{}…", &line[..end]))
}

/// `None` if the page has no title.
pub(super) fn preview(
    link: String,
    host: &str,
    content_type: &str,
    bytes: &[u8],
) -> Option<PagePreview> {
    let declared = || {
        // Markup is ASCII in every encoding that a page can declare.
        let fields = fields(&WINDOWS_1252.decode(bytes).0);
        let charset = fields.get("charset").and_then(|label| Encoding::for_label(label.as_bytes()));
        charset.or_else(|| encoding_in(fields.get("content-type")?)).map(Encoding::output_encoding)
    };

    // The limit may have cut a character.
    let is_utf8 = str::from_utf8(bytes).map_or_else(|error| error.error_len().is_none(), |_| true);
    let encoding = encoding_in(content_type).or_else(declared).unwrap_or(if is_utf8 {
        UTF_8
    } else {
        WINDOWS_1252
    });

    let fields = fields(&encoding.decode(bytes).0);
    let first = |keys: &[&str], max| {
        keys.iter().find_map(|key| fields.get(*key)).map(|text| line(text, max))
    };
    let title = first(&["og:title", "title"], TITLE_CHARS_MAX).filter(|title| !title.is_empty())?;
    let site =
        first(&["og:site_name"], SITE_CHARS_MAX).unwrap_or_else(|| line(host, SITE_CHARS_MAX));
    Some(PagePreview::new(
        link,
        site,
        title,
        first(&["og:description", "description"], DESCRIPTION_CHARS_MAX).unwrap_or_default(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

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
        let long = format!("<title>{}</title>", "\u{e4}".repeat(999));
        assert_eq!(
            read("text/html", long.as_bytes()).unwrap()[1].chars().count(),
            TITLE_CHARS_MAX + 1
        );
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
