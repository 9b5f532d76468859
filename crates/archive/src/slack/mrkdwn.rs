//! Converts Slack's markup, *mrkdwn*, to chatty's Markdown.
//!
//! Many senders write ordinary Markdown or don't escape `<`, so whatever is not clearly mrkdwn
//! stays as it is.

use std::collections::{BTreeMap, BTreeSet};

use super::emoji;

const FENCE: &str = "```";

/// The names of users and public channels, by ID.
#[derive(Default)]
pub(super) struct Names {
    pub(super) users: BTreeMap<String, String>,
    pub(super) channels: BTreeMap<String, String>,
    /// What stands for each custom emoji or alias: a `:name:`, or a standard emoji.
    pub(super) emoji: BTreeMap<String, String>,
}

/// Converts the texts of one message.
pub(super) struct Converter<'a> {
    names: &'a Names,
    /// The IDs of the known users who were mentioned.
    pub(super) mentions: Vec<String>,
    /// Notes about what was left out, for an import's report.
    pub(super) notes: BTreeSet<&'static str>,
    /// The names that the message's rich text marks as emoji, with the characters of standard ones.
    pub(super) declared_emoji: BTreeMap<String, Option<String>>,
}

impl<'a> Converter<'a> {
    pub(super) const fn new(names: &'a Names) -> Self {
        Self {
            names,
            mentions: Vec::new(),
            notes: BTreeSet::new(),
            declared_emoji: BTreeMap::new(),
        }
    }

    /// Records that something was left out, and returns the empty text that replaces it.
    pub(super) fn leave_out(&mut self, note: &'static str) -> String {
        self.notes.insert(note);
        String::new()
    }

    /// Converts mrkdwn to Markdown.
    pub(super) fn mrkdwn(&mut self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        let mut emphasis = Emphasis::default();
        let mut rest = text;
        // Where in `out` the last converted token, such as a link or an emoji, ends.
        let mut token_end = 0;
        while let Some(c) = rest.chars().next() {
            let before = text[..text.len() - rest.len()].chars().next_back();
            let starts_word = !before.is_some_and(char::is_alphanumeric);
            let token = match c {
                '`' => self.code(rest, out.is_empty() || out.ends_with('\n')),
                '<' => self.reference(rest, false),
                '&' => entity(rest),
                ':' => self.emoji_at(&out[token_end..], rest),
                'h' if starts_word => bare_url(rest),
                _ => None,
            };

            if let Some((converted, length)) = token {
                out += &converted;
                token_end = out.len();
                rest = &rest[length..];
                continue;
            }

            rest = &rest[c.len_utf8()..];
            emphasis.observe(out.len(), before, c, rest.chars().next());
            out.push(c);
        }
        block_quote(emphasis.apply(&out))
    }

    /// Converts the mentions of users, groups and channels in Markdown, outside code.
    pub(super) fn references(&mut self, markdown: &str) -> String {
        let mut out = String::with_capacity(markdown.len());
        let mut rest = markdown;
        while let Some(at) = rest.find(['<', '`']) {
            out += &rest[..at];
            rest = &rest[at..];

            let is_mention =
                rest.starts_with("<@") || rest.starts_with("<#") || rest.starts_with("<!");
            if is_mention && let Some((mention, length)) = self.reference(rest, false) {
                out += &mention;
                rest = &rest[length..];
                continue;
            }

            // Copy a whole code span, or else only the `<` or the backtick.
            let length = code_length(rest).unwrap_or(1);
            out += &rest[..length];
            rest = &rest[length..];
        }
        out + rest
    }

    /// The code at the start of a text, and its length there.
    fn code(&mut self, text: &str, starts_line: bool) -> Option<(String, usize)> {
        let mark = if text.starts_with(FENCE) { FENCE } else { "`" };
        let inside = &text[mark.len()..];
        let code = &inside[..inside.find(mark)?];
        let length = code.len() + 2 * mark.len();
        if !code.contains('\n') {
            return Some((format!("{mark}{}{mark}", self.literal(code)), length));
        }

        // Only a fenced block can span lines.
        if mark != FENCE {
            return None;
        }

        // Markdown would take the first line of a block for the name of its language.
        let before = if starts_line { "" } else { "\n" };
        let after = if text[length..].chars().next().is_none_or(|c| c == '\n') { "" } else { "\n" };
        let code = self.literal(code.trim_matches('\n'));
        Some((format!("{before}{FENCE}\n{code}\n{FENCE}{after}"), length))
    }

    /// The mention of a user group.
    pub(super) fn group(&mut self, id: &str, label: &str) -> String {
        match self.names.users.get(id) {
            Some(name) => format!("@{name}"),
            None if label.is_empty() => self.unnamed_group(),
            None => label.to_owned(),
        }
    }

    /// Restores code to how it was typed. Slack escapes code too, and marks the links in it.
    fn literal(&mut self, mut code: &str) -> String {
        let mut out = String::new();
        while let Some(at) = code.find('<') {
            let (text, length) = self.reference(&code[at..], true).unwrap_or(("<".into(), 1));
            out.extend([unescape(&code[..at]), text]);
            code = &code[at + length..];
        }
        out + &unescape(code)
    }

    /// The link or mention in angle brackets at the start of a text, and its length there.
    fn reference(&mut self, text: &str, is_in_code: bool) -> Option<(String, usize)> {
        let length = text[1..].find(['<', '>'])?;
        if !text[1 + length..].starts_with('>') {
            return None;
        }

        let inside = &text[1..=length];
        let (target, label) = inside.split_once('|').unwrap_or((inside, ""));
        let target = if label.is_empty() { target } else { target.trim_end() };
        let target = unescape(target);
        let label = unescape(label);

        let converted = match target.split_at_checked(1)? {
            ("!", command) if command.starts_with("date^") && label.is_empty() => {
                let seconds = command.split('^').nth(1);
                self.date(seconds.and_then(|seconds| seconds.parse().ok()))
            }
            ("!", command) if command.starts_with("date^") => label,
            ("!", command @ ("here" | "channel" | "everyone")) => format!("@{command}"),
            ("!", "group") => "@channel".to_owned(),
            ("!", command) if command.starts_with("subteam^") => {
                self.group(&command["subteam^".len()..], &label)
            }
            _ if target.contains(char::is_whitespace) => return None,
            ("@", id) => self.user(id, &label),
            ("#", id) => self.channel(id, &label),
            _ if !is_url(&target) => return None,
            _ if is_in_code && label.is_empty() => target.clone(),
            _ if is_in_code => label,
            _ => match label.strip_prefix('*').and_then(|rest| rest.strip_suffix('*')) {
                Some(bold) if !bold.is_empty() && !bold.contains('*') => {
                    link(&format!("**{bold}**"), &target)
                }
                _ => link(&label, &target),
            },
        };
        Some((converted, length + 2))
    }

    /// Converts plain text. chatty's Markdown has no escapes, so a word that would be taken for
    /// markup is written as code.
    pub(super) fn plain(&mut self, text: &str) -> String {
        let piece = |piece: &str| {
            let piece =
                if piece.contains("://") { piece.to_owned() } else { self.with_emoji(piece) };
            if looks_marked(piece.trim_end()) { as_code(&piece) } else { piece }
        };
        unescape(text).split_inclusive(char::is_whitespace).map(piece).collect()
    }

    /// Replaces the `:name:` codes in a text with their emoji.
    pub(super) fn with_emoji(&mut self, text: &str) -> String {
        let mut out = String::new();
        let mut copied = 0;
        for (at, _) in text.match_indices(':') {
            if let Some(before) = text.get(copied..at)
                && let Some((emoji, length)) = self.emoji_at(before, &text[at..])
            {
                out.extend([before, &emoji]);
                copied = at + length;
            }
        }
        out + &text[copied..]
    }

    /// The emoji at the start of a text, and its length there. `before` is the text since the
    /// previous emoji or other token.
    fn emoji_at(&mut self, before: &str, text: &str) -> Option<(String, usize)> {
        let name = emoji::name_at(text)?;
        let (code, after) = text.split_at(name.len() + 2);
        let is_declared = self.declared_emoji.contains_key(emoji::split_tones(name).0);
        if !is_declared && emoji::is_in_identifier(before, name, after) {
            return None;
        }

        if let Some(known) = self.known_emoji(name) {
            return Some((known, code.len()));
        }

        // An unknown code is copied whole if another follows directly. Otherwise the second would
        // seem to start with `::`, like part of a path.
        let is_followed_by_code = emoji::name_at(after).is_some();
        is_followed_by_code.then(|| (code.to_owned(), code.len()))
    }

    fn known_emoji(&self, name: &str) -> Option<String> {
        let base = emoji::split_tones(name).0;
        (self.names.emoji.get(base).cloned())
            .or_else(|| emoji::by_name(name).map(str::to_owned))
            .or_else(|| self.declared_emoji.get(base)?.clone())
    }

    /// A standard emoji's characters, or a custom one's `:name:`.
    pub(super) fn emoji(&mut self, name: &str) -> String {
        self.known_emoji(name).unwrap_or_else(|| {
            self.notes.insert("custom emoji shown by its name, because the export lacks its image");
            format!(":{}:", emoji::split_tones(name).0)
        })
    }

    pub(super) fn date(&mut self, seconds: Option<i64>) -> String {
        match seconds.and_then(|seconds| jiff::Timestamp::from_second(seconds).ok()) {
            Some(time) => time.strftime("%F %R UTC").to_string(),
            None => self.leave_out("malformed date left out"),
        }
    }

    pub(super) fn unnamed_group(&mut self) -> String {
        self.notes.insert("user group shown as @group, because the export lacks its name");
        "@group".to_owned()
    }

    pub(super) fn user(&mut self, id: &str, label: &str) -> String {
        match self.names.users.get(id) {
            Some(name) => {
                self.mentions.push(id.to_owned());
                format!("@{name}")
            }
            None if label.is_empty() => format!("@{id}"),
            None => format!("@{label}"),
        }
    }

    pub(super) fn channel(&self, id: &str, label: &str) -> String {
        match self.names.channels.get(id) {
            Some(name) => format!("#{name}"),
            None if label.is_empty() => "#private-channel".to_owned(),
            None => format!("#{label}"),
        }
    }
}

/// The length of the code span or block at the start of a text, including its backticks.
fn code_length(text: &str) -> Option<usize> {
    let mark = if text.starts_with(FENCE) { FENCE } else { "`" };
    let inside_length = text.strip_prefix(mark)?.find(mark)?;
    Some(inside_length + 2 * mark.len())
}

const fn is_mark(c: char) -> bool {
    matches!(c, '*' | '_' | '~')
}

/// Whether Markdown could take the start or the end of a word for emphasis, as in `_id` or `*args`.
fn looks_marked(word: &str) -> bool {
    let inner = word.trim_matches(|c: char| !c.is_alphanumeric() && !is_mark(c));
    (inner.starts_with(is_mark) || inner.ends_with(is_mark))
        && !word.chars().all(is_mark)
        && !word.contains('`')
}

/// A word as code, with the space after it.
fn as_code(piece: &str) -> String {
    let word = piece.trim_end();
    format!("`{word}`{}", &piece[word.len()..])
}

/// Keeps unstyled text from being formatted. If it has two marks that could pair up, the words that
/// look marked are written as code.
pub(super) fn unstyled(text: &str) -> String {
    let marks = text
        .split_whitespace()
        .filter(|word| looks_marked(word))
        .flat_map(|word| word.matches(is_mark));
    if marks.count() < 2 {
        return text.to_owned();
    }

    let piece =
        |part: &str| if looks_marked(part.trim_end()) { as_code(part) } else { part.to_owned() };
    text.split_inclusive(char::is_whitespace).map(piece).collect()
}

/// Finds the `*` and `~` that mark bold and strikethrough, which Markdown writes twice.
#[derive(Default)]
struct Emphasis {
    /// The positions of the `*` and of the `~` that are open on this line.
    open: [Option<usize>; 2],
    /// The positions of the marks that have a partner.
    paired: Vec<usize>,
}

impl Emphasis {
    /// Takes note of the character `c`, which is at position `at` of the output.
    fn observe(&mut self, at: usize, before: Option<char>, c: char, after: Option<char>) {
        let open = match c {
            '*' => &mut self.open[0],
            '~' => &mut self.open[1],
            '\n' => {
                self.open = [None; 2];
                return;
            }
            _ => return,
        };
        // A doubled mark is Markdown already.
        if before == Some(c) || after == Some(c) {
            return;
        }

        let can_close = can_be_inside(before) && can_be_outside(after);
        let can_open = can_be_outside(before) && can_be_inside(after) && after != Some('/');
        if can_close && let Some(start) = open.take() {
            self.paired.extend([start, at]);
        } else if can_open {
            *open = Some(at);
        }
    }

    /// Doubles the paired marks in the output.
    fn apply(mut self, text: &str) -> String {
        self.paired.sort_unstable();
        let mut out = String::with_capacity(text.len() + self.paired.len());
        let mut from = 0;
        for at in self.paired {
            out += &text[from..=at];
            // The next piece starts with the same mark, so the mark is copied twice.
            from = at;
        }
        out + &text[from..]
    }
}

/// Whether a mark may have this neighbour on the side that faces away from the emphasized text.
fn can_be_outside(neighbour: Option<char>) -> bool {
    !neighbour.is_some_and(|c| c.is_alphanumeric() || c == '/')
}

/// Whether a mark may have this neighbour on the side that faces the emphasized text.
fn can_be_inside(neighbour: Option<char>) -> bool {
    neighbour.is_some_and(|c| !c.is_whitespace())
}

/// `>>>` at the start quotes the whole text.
fn block_quote(text: String) -> String {
    match text.strip_prefix(">>>") {
        Some(quoted) => quote(quoted.trim_start()),
        None => text,
    }
}

pub(super) fn quote(text: &str) -> String {
    text.lines().map(|line| format!("> {line}")).collect::<Vec<_>>().join("\n")
}

const ENTITIES: [(&str, &str); 3] = [("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];

fn entity(text: &str) -> Option<(String, usize)> {
    let (entity, c) = ENTITIES.into_iter().find(|(entity, _)| text.starts_with(entity))?;
    Some((c.to_owned(), entity.len()))
}

pub(super) fn unescape(text: &str) -> String {
    ENTITIES.into_iter().fold(text.to_owned(), |text, (entity, c)| text.replace(entity, c))
}

/// A URL is copied, so that nothing in it counts as markup.
fn bare_url(text: &str) -> Option<(String, usize)> {
    if !text.starts_with("http://") && !text.starts_with("https://") {
        return None;
    }

    let url = text.split(|c: char| c.is_whitespace() || c == '<').next()?;
    let url = url.trim_end_matches(['*', '~', '_']);
    Some((unescape(url), url.len()))
}

fn is_url(target: &str) -> bool {
    ["mailto:", "tel:"].iter().any(|scheme| target.starts_with(scheme))
        || target
            .split_once("://")
            .is_some_and(|(scheme, _)| scheme.bytes().all(|b| b.is_ascii_alphanumeric()))
}

/// A link in Markdown. Either part may be empty.
pub(super) fn link(label: &str, url: &str) -> String {
    let label = label.split_whitespace().collect::<Vec<_>>().join(" ");
    // Slack turns a typed address into a link that is labelled with it.
    let is_typed =
        ["mailto:", "tel:"].iter().any(|scheme| url.strip_prefix(scheme) == Some(&label));
    if url.is_empty() || is_typed {
        return label;
    }

    let url = url.replace(char::is_whitespace, "%20");
    if label.is_empty() || label == url {
        return url;
    }

    // Brackets that would end the label early become parentheses.
    let depth = label.chars().try_fold(0_usize, |depth, c| match c {
        '[' => Some(depth + 1),
        ']' => depth.checked_sub(1),
        _ => Some(depth),
    });
    let is_balanced = depth == Some(0) && !label.contains("](");
    let label = if is_balanced { label } else { label.replace('[', "(").replace(']', ")") };
    format!("[{label}]({})", url.replace('(', "%28").replace(')', "%29"))
}
