//! Converts Slack's markup, *mrkdwn*, to chatty's Markdown.
//!
//! Many senders write ordinary Markdown or don't escape `<`, so whatever is not clearly mrkdwn stays
//! as it is.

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
    /// What was left out.
    pub(super) notes: BTreeSet<&'static str>,
    /// The names that its rich text marks as emoji, with the characters of standard ones.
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

    /// Notes that something has no text, and returns the empty text.
    pub(super) fn leave_out(&mut self, note: &'static str) -> String {
        self.notes.insert(note);
        String::new()
    }

    pub(super) fn mrkdwn(&mut self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        let mut emphasis = Emphasis::default();
        let mut rest = text;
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
            let mark = if rest.starts_with(FENCE) { FENCE } else { "`" };
            let code = rest
                .strip_prefix(mark)
                .and_then(|inside| inside.find(mark))
                .map(|end| end + 2 * mark.len());
            let is_mention =
                rest.starts_with("<@") || rest.starts_with("<#") || rest.starts_with("<!");
            let mention = is_mention.then(|| self.reference(rest, false)).flatten();
            let (text, length) = mention
                .unwrap_or_else(|| (rest[..code.unwrap_or(1)].to_owned(), code.unwrap_or(1)));
            out += &text;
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

        // Markdown would take the first line of a block for the name of its language.
        let before = if starts_line { "" } else { "\n" };
        let after = if text[length..].chars().next().is_none_or(|c| c == '\n') { "" } else { "\n" };
        let code = (mark == FENCE).then(|| self.literal(code.trim_matches('\n')))?;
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

    /// Code as it was typed. Slack escapes it, and marks the links in it.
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
        let length = text[1..].find(['<', '>']).filter(|at| text[1 + at..].starts_with('>'))?;
        let inside = &text[1..=length];
        let (target, label) = inside.split_once('|').unwrap_or((inside, ""));
        let target = if label.is_empty() { target } else { target.trim_end() };
        let target = unescape(target);

        let label = unescape(label);
        let or = |otherwise: &str| if label.is_empty() { otherwise } else { &label }.to_owned();
        let converted = match target.split_at_checked(1)? {
            ("!", command) if command.starts_with("date^") && label.is_empty() => {
                self.date(command.split('^').nth(1).and_then(|seconds| seconds.parse().ok()))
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
            _ if is_in_code => or(&target),
            _ => match label.strip_prefix('*').and_then(|rest| rest.strip_suffix('*')) {
                Some(bold) if !bold.is_empty() && !bold.contains('*') => {
                    link(&format!("**{bold}**"), &target)
                }
                _ => link(&label, &target),
            },
        };
        Some((converted, length + 2))
    }

    /// A text without markup. Markdown has no escapes here, so words that look marked become code.
    pub(super) fn plain(&mut self, text: &str) -> String {
        let piece = |piece: &str| {
            let piece =
                if piece.contains("://") { piece.to_owned() } else { self.with_emoji(piece) };
            if looks_marked(piece.trim_end()) { as_code(&piece) } else { piece }
        };
        unescape(text).split_inclusive(char::is_whitespace).map(piece).collect()
    }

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

    /// The emoji at the start of a text, and its length there. `before` starts after the previous one.
    fn emoji_at(&mut self, before: &str, text: &str) -> Option<(String, usize)> {
        let name = emoji::name_at(text)?;
        let (code, after) = text.split_at(name.len() + 2);
        let is_declared = self.declared_emoji.contains_key(emoji::split_tones(name).0);
        if !is_declared && emoji::is_in_identifier(before, name, after) {
            return None;
        }

        // An unknown name is passed over only if another follows, which would seem to start with `::`.
        let unknown = || emoji::name_at(after).map(|_| code.to_owned());
        Some((self.known_emoji(name).or_else(unknown)?, code.len()))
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
        let known = self.names.users.get(id);
        self.mentions.extend(known.map(|_| id.to_owned()));
        format!("@{}", known.map_or(if label.is_empty() { id } else { label }, String::as_str))
    }

    pub(super) fn channel(&self, id: &str, label: &str) -> String {
        let known = self.names.channels.get(id).map(String::as_str);
        format!("#{}", known.unwrap_or(if label.is_empty() { "private-channel" } else { label }))
    }
}

const fn is_mark(c: char) -> bool {
    matches!(c, '*' | '_' | '~')
}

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

/// A text without styles. Words that look marked become code if they could pair up.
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
    /// The positions of the marks that are open on this line.
    open: [Option<usize>; 2],
    paired: Vec<usize>,
}

impl Emphasis {
    fn observe(&mut self, at: usize, before: Option<char>, c: char, after: Option<char>) {
        let open = match c {
            '*' => &mut self.open[0],
            '~' => &mut self.open[1],
            '\n' => return self.open = [None; 2],
            _ => return,
        };
        let is_outside = |side: Option<char>| {
            !side.is_some_and(|character| character.is_alphanumeric() || character == '/')
        };
        let is_inside =
            |side: Option<char>| side.is_some_and(|character| !character.is_whitespace());
        if before == Some(c) || after == Some(c) {
            return;
        }

        if let Some(start) = open.take_if(|_| is_inside(before) && is_outside(after)) {
            self.paired.extend([start, at]);
        } else if is_outside(before) && is_inside(after) && after != Some('/') {
            *open = Some(at);
        }
    }

    fn apply(mut self, text: &str) -> String {
        self.paired.sort_unstable();
        let mut out = String::with_capacity(text.len() + self.paired.len());
        let mut from = 0;
        for at in self.paired {
            out += &text[from..=at];
            from = at;
        }
        out + &text[from..]
    }
}

/// `>>>` at the start quotes the whole text.
fn block_quote(text: String) -> String {
    text.strip_prefix(">>>").map(|quoted| quote(quoted.trim_start())).unwrap_or(text)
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
    (text.starts_with("http://") || text.starts_with("https://")).then_some(())?;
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

    let depth = label.chars().try_fold(0_usize, |depth, c| match c {
        '[' => Some(depth + 1),
        ']' => depth.checked_sub(1),
        _ => Some(depth),
    });
    let is_balanced = depth == Some(0) && !label.contains("](");
    let label = if is_balanced { label } else { label.replace('[', "(").replace(']', ")") };
    format!("[{label}]({})", url.replace('(', "%28").replace(')', "%29"))
}
