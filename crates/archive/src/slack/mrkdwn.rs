//! Converts Slack's markup, *mrkdwn*, to chatty's Markdown, for imports, webhooks and apps.
//!
//! mrkdwn differs from Markdown in these ways:
//!
//! - The *marks* for bold and strikethrough are single: `*bold*` and `~gone~`.
//! - Links, mentions and dates are *references* in angle brackets, of the form `<target|label>`,
//!   such as `<https://a.test|a page>`, `<@U1>` or `<!here>`.
//! - `<`, `>` and `&` are escaped as in HTML, and an emoji is written as `:name:`.
//!
//! Many senders write ordinary Markdown or don't escape `<`, so whatever is not clearly mrkdwn
//! stays as it is.
//!
//! This file defines the [`Converter`], to which `layout.rs` and `rich_text.rs` add methods for
//! blocks. It also has the functions with which they write links, quotes and unformatted text.

use std::collections::{BTreeMap, BTreeSet};

use super::budget::OutputBudget;
use super::emoji;
use super::mention_bounds::{enclosed, separate, without_markers};

/// Opens and closes a code block.
const FENCE: &str = "```";

/// The names that replace Slack's IDs and emoji names in a text.
#[derive(Default)]
pub(super) struct Names {
    /// The names of users and user groups, by Slack's ID.
    pub(super) users: BTreeMap<String, String>,
    /// The names of public channels, by Slack's ID.
    pub(super) channels: BTreeMap<String, String>,
    /// The text to show for each custom emoji or alias: a `:name:`, or a standard emoji.
    pub(super) emoji: BTreeMap<String, String>,
}

/// Converts the texts of one message, and meanwhile collects its mentions and what it loses.
pub(super) struct Converter<'a> {
    names: &'a Names,
    /// The IDs of the known users who were mentioned.
    pub(super) mentions: Vec<String>,
    /// Notes about what was left out, for an import's report.
    pub(super) notes: BTreeSet<&'static str>,
    /// The names that the message's rich text (see `rich_text.rs`) declares to be emoji. The value
    /// is the emoji's characters, if the rich text gives them.
    pub(super) declared_emoji: BTreeMap<String, Option<String>>,
    /// Whether a table's cell is being converted.
    pub(super) is_in_table: bool,
    pub(super) output: OutputBudget,
}

/// A piece of markup, such as a link or an emoji, that was found at the start of a text.
struct Token {
    /// The Markdown that replaces the piece.
    converted: String,
    /// The piece's length in the original text, in bytes.
    length: usize,
}

/// What surrounds a reference.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Surroundings {
    /// Ordinary text.
    Text,
    /// A code span or block, in which a link becomes the text that was typed.
    Code,
}

impl<'a> Converter<'a> {
    pub(super) const fn new(names: &'a Names) -> Self {
        Self {
            names,
            mentions: Vec::new(),
            notes: BTreeSet::new(),
            declared_emoji: BTreeMap::new(),
            is_in_table: false,
            output: OutputBudget::new(),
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
        // Where in `out` the last token ends.
        let mut token_end = 0;
        while let Some(c) = rest.chars().next() {
            let consumed = &text[..text.len() - rest.len()];
            let previous = consumed.chars().next_back();
            let starts_word = !previous.is_some_and(char::is_alphanumeric);
            let starts_line = out.is_empty() || out.ends_with('\n');
            let token = match c {
                '`' => self.code(rest, starts_line),
                '<' => self.reference(rest, Surroundings::Text),
                '&' => entity(rest),
                ':' => self.emoji_at(&out[token_end..], rest),
                'h' if starts_word => bare_url(rest),
                _ => None,
            };

            if let Some(token) = token {
                out += &token.converted;
                token_end = out.len();
                rest = &rest[token.length..];
                continue;
            }

            // Any other character is copied. If it is a mark, it may be doubled at the end.
            rest = &rest[c.len_utf8()..];
            let next = rest.chars().next();
            emphasis.observe(out.len(), previous, c, next);
            out.push(c);
        }
        convert_block_quote(separate(emphasis.double_paired_marks(&out)))
    }

    /// Converts only the references that mention a user, group or channel or give a date, in a text
    /// that is otherwise Markdown already. Code stays as it is.
    pub(super) fn references(&mut self, markdown: &str) -> String {
        let mut out = String::with_capacity(markdown.len());
        let mut rest = markdown;
        while let Some(at) = rest.find(['<', '`']) {
            out += &rest[..at];
            rest = &rest[at..];

            let is_mention_or_date =
                rest.starts_with("<@") || rest.starts_with("<#") || rest.starts_with("<!");
            let token =
                if is_mention_or_date { self.reference(rest, Surroundings::Text) } else { None };
            if let Some(token) = token {
                out += &token.converted;
                rest = &rest[token.length..];
                continue;
            }

            // Copy a whole code span, or else only the `<` or the backtick.
            let length = code_length(rest).unwrap_or(1);
            out += &rest[..length];
            rest = &rest[length..];
        }
        separate(out + rest)
    }

    /// Converts the code span or block at the start of `text`, which must start with a backtick.
    /// `starts_line` says whether that backtick is the first character of its line.
    fn code(&mut self, text: &str, starts_line: bool) -> Option<Token> {
        let mark = if text.starts_with(FENCE) { FENCE } else { "`" };
        let (code, after_code) = text[mark.len()..].split_once(mark)?;
        let length = code.len() + 2 * mark.len();
        if !code.contains('\n') {
            let converted = format!("{mark}{}{mark}", self.restore_code(code));
            return Some(Token { converted, length });
        }

        // Only a fenced block can span lines.
        if mark != FENCE {
            return None;
        }

        // Each fence gets a line of its own. Otherwise Markdown would take the first line of the
        // code for the name of its language.
        let ends_line = after_code.is_empty() || after_code.starts_with('\n');
        let break_before = if starts_line { "" } else { "\n" };
        let break_after = if ends_line { "" } else { "\n" };
        let code = self.restore_code(code.trim_matches('\n'));
        let converted = format!("{break_before}{FENCE}\n{code}\n{FENCE}{break_after}");
        Some(Token { converted, length })
    }

    /// Restores code to how it was typed. Slack escapes code too, and puts references into it.
    fn restore_code(&mut self, mut code: &str) -> String {
        let mut out = String::new();
        while let Some(at) = code.find('<') {
            let reference = self.reference(&code[at..], Surroundings::Code);
            // A `<` that starts no reference is copied.
            let token = reference.unwrap_or_else(|| Token { converted: "<".into(), length: 1 });
            out += &unescape(&code[..at]);
            out += &without_markers(&token.converted);
            code = &code[at + token.length..];
        }
        out + &unescape(code)
    }

    /// Converts the reference at the start of `text`, which must start with `<`. Returns `None` if
    /// that bracket starts something else, as in `a < b` or `Vec<T>`.
    fn reference(&mut self, text: &str, surroundings: Surroundings) -> Option<Token> {
        // The next angle bracket must be a closing one.
        let after_bracket = &text[1..];
        let (inside, rest) = after_bracket.split_at(after_bracket.find(['<', '>'])?);
        if !rest.starts_with('>') {
            return None;
        }

        let (target, label) = inside.split_once('|').unwrap_or((inside, ""));
        let target = if label.is_empty() { target } else { target.trim_end() };
        let target = unescape(target);
        let label = unescape(label);
        let is_in_code = surroundings == Surroundings::Code;

        // The target's first character says what kind of reference this is.
        let converted = match target.split_at_checked(1)? {
            // A date has the form `<!date^UNIX_SECONDS^FORMAT|label>`.
            ("!", command) if command.starts_with("date^") && label.is_empty() => {
                let seconds = command.split('^').nth(1);
                self.date(seconds.and_then(|seconds| seconds.parse().ok()))
            }
            ("!", command) if command.starts_with("date^") => label,
            ("!", command @ ("here" | "channel" | "everyone")) => enclosed(&format!("@{command}")),
            ("!", "group") => enclosed("@channel"),
            // "Subteam" is Slack's word for a user group.
            ("!", command) if command.starts_with("subteam^") => {
                self.group_mention(&command["subteam^".len()..], &label)
            }

            // The remaining targets are IDs and URLs, which have no spaces.
            _ if target.contains(char::is_whitespace) => return None,
            ("@", id) => self.user_mention(id, &label),
            ("#", id) => self.channel_mention(id, &label),
            _ if !is_url(&target) => return None,
            _ if is_in_code && label.is_empty() => target.clone(),
            _ if is_in_code => label,
            _ => link_with_mrkdwn_label(&label, &target),
        };
        Some(Token { converted, length: inside.len() + "<>".len() })
    }

    /// Converts text that has emoji but no other markup. chatty's Markdown has no escapes, so a
    /// word that would be taken for markup is written as code.
    pub(super) fn plain_text(&mut self, text: &str) -> String {
        let mut out = String::new();
        for word in unescape(text).split_inclusive(char::is_whitespace) {
            let has_url = word.contains("://");
            let word = if has_url { word.to_owned() } else { self.with_emoji(word) };
            if looks_marked(word.trim_end()) {
                out += &as_code(&word);
            } else {
                out += &word;
            }
        }
        out
    }

    /// Like [`Self::plain_text`], but also converts the references to users, groups and channels.
    pub(super) fn plain_text_with_mentions(&mut self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        let mut copied_until = 0;
        for (at, _) in text.match_indices('<') {
            let rest = &text[at..];
            let is_mention = ["<@", "<#", "<!"].into_iter().any(|start| rest.starts_with(start))
                && !rest.starts_with("<!date^");
            if is_mention && let Some(token) = self.reference(rest, Surroundings::Text) {
                out += &self.plain_text_beside_mention(&text[copied_until..at]);
                out += &token.converted;
                copied_until = at + token.length;
            }
        }
        if copied_until == 0 {
            return self.plain_text(text);
        }

        out += &self.plain_text_beside_mention(&text[copied_until..]);
        separate(out)
    }

    /// Converts the plain text before or after a mention. Marks alone at either end become code,
    /// because they could put the mention in italics or bold.
    fn plain_text_beside_mention(&mut self, text: &str) -> String {
        let mut out = String::new();
        for (index, word) in text.split_inclusive(char::is_whitespace).enumerate() {
            let is_at_edge = index == 0 || !word.ends_with(char::is_whitespace);
            let is_only_marks = word.starts_with(is_mark) && word.trim_end().chars().all(is_mark);
            let converted =
                if is_at_edge && is_only_marks { as_code(word) } else { self.plain_text(word) };
            out += &converted;
        }
        out
    }

    /// Replaces the `:name:` codes in a text with their emoji.
    pub(super) fn with_emoji(&mut self, text: &str) -> String {
        let mut out = String::new();
        let mut copied_until = 0;
        for (at, _) in text.match_indices(':') {
            // Skip the colons that belong to the previous emoji.
            if at < copied_until {
                continue;
            }

            let before = &text[copied_until..at];
            if let Some(token) = self.emoji_at(before, &text[at..]) {
                out += before;
                out += &token.converted;
                copied_until = at + token.length;
            }
        }
        out + &text[copied_until..]
    }

    /// Converts the `:name:` code at the start of `text`. `before` is the text since the previous
    /// token. Returns `None` if the colon starts no emoji, as in `12:100:30`.
    fn emoji_at(&self, before: &str, text: &str) -> Option<Token> {
        let name = emoji::name_at(text)?;
        let (code, after) = text.split_at(name.len() + "::".len());
        let (base_name, _tones) = emoji::split_tones(name);
        let is_declared = self.declared_emoji.contains_key(base_name);
        if !is_declared && emoji::is_in_identifier(before, name, after) {
            return None;
        }

        if let Some(converted) = self.known_emoji(name) {
            return Some(Token { converted, length: code.len() });
        }

        // An unknown code is copied whole if another follows directly. Otherwise the second would
        // seem to start with `::`, like part of a path.
        let is_followed_by_code = emoji::name_at(after).is_some();
        is_followed_by_code.then(|| Token { converted: code.to_owned(), length: code.len() })
    }

    /// The text to show for an emoji's name, which may have skin tones. Looks among the custom
    /// emoji, then the standard ones, and then those that the message declares.
    fn known_emoji(&self, name: &str) -> Option<String> {
        let (base_name, _tones) = emoji::split_tones(name);
        let custom = self.names.emoji.get(base_name).cloned();
        custom
            .or_else(|| emoji::by_name(name).map(str::to_owned))
            .or_else(|| self.declared_emoji.get(base_name)?.clone())
    }

    /// Converts an emoji's name to a standard emoji's characters, or to a custom one's `:name:`.
    /// An unknown name is taken for a custom emoji, and adds a note.
    pub(super) fn emoji(&mut self, name: &str) -> String {
        self.known_emoji(name).unwrap_or_else(|| {
            self.notes.insert("custom emoji shown by its name, because the export lacks its image");
            let (base_name, _tones) = emoji::split_tones(name);
            format!(":{base_name}:")
        })
    }

    /// Formats a Unix time, as in `1970-01-02 00:00 UTC`. A missing or invalid time is left out.
    pub(super) fn date(&mut self, seconds: Option<i64>) -> String {
        match seconds.and_then(|seconds| jiff::Timestamp::from_second(seconds).ok()) {
            Some(time) => time.strftime("%F %R UTC").to_string(),
            None => self.leave_out("malformed date left out"),
        }
    }

    /// Converts the mention of a user, and adds a known user to `mentions`. `label` may be empty,
    /// and is used only if the ID is unknown. The result is [`enclosed`], as a group's is.
    pub(super) fn user_mention(&mut self, id: &str, label: &str) -> String {
        match self.names.users.get(id) {
            Some(name) => {
                self.mentions.push(id.to_owned());
                enclosed(&format!("@{name}"))
            }
            None if label.is_empty() => enclosed(&format!("@{id}")),
            None => enclosed(&format!("@{label}")),
        }
    }

    /// Converts the mention of a user group. Unlike a user's label, a group's has its own `@`.
    pub(super) fn group_mention(&mut self, id: &str, label: &str) -> String {
        match self.names.users.get(id) {
            Some(name) => enclosed(&format!("@{name}")),
            None if label.is_empty() => {
                self.notes.insert("user group shown as @group, because the export lacks its name");
                enclosed("@group")
            }
            None => enclosed(label),
        }
    }

    /// Converts the mention of a channel. Only the names of public channels are known.
    pub(super) fn channel_mention(&self, id: &str, label: &str) -> String {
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

/// Whether a character is one of Markdown's marks for emphasis.
const fn is_mark(c: char) -> bool {
    matches!(c, '*' | '_' | '~')
}

/// Whether Markdown could take the start or the end of a word for emphasis, as in `_id` or `*args`.
fn looks_marked(word: &str) -> bool {
    // Ignore punctuation around the word, as in `(_id)`.
    let inner = word.trim_matches(|c: char| !c.is_alphanumeric() && !is_mark(c));
    (inner.starts_with(is_mark) || inner.ends_with(is_mark))
        && !word.chars().all(is_mark)
        && !word.contains('`')
}

/// Puts a word in backticks. Any whitespace after the word stays outside them.
fn as_code(word_and_space: &str) -> String {
    let word = word_and_space.trim_end();
    let space = &word_and_space[word.len()..];
    format!("`{word}`{space}")
}

/// Keeps Markdown from formatting a text that has no style. If the text has two marks that could
/// pair up, the words that look marked are written as code.
pub(super) fn protect_unstyled(text: &str) -> String {
    let marks = text
        .split_whitespace()
        .filter(|word| looks_marked(word))
        .flat_map(|word| word.matches(is_mark));
    if marks.count() < 2 {
        return text.to_owned();
    }

    text.split_inclusive(char::is_whitespace)
        .map(|word| if looks_marked(word.trim_end()) { as_code(word) } else { word.to_owned() })
        .collect()
}

/// Finds the pairs of `*` and `~` that mark bold and strikethrough, which Markdown writes twice.
/// A pair must be on one line. All positions are byte offsets in the output.
#[derive(Default)]
struct Emphasis {
    /// The position of the `*` on this line that waits for its partner.
    open_star: Option<usize>,
    /// The position of the `~` on this line that waits for its partner.
    open_tilde: Option<usize>,
    /// The positions of the marks that have a partner.
    paired: Vec<usize>,
}

impl Emphasis {
    /// Examines the character `c`, which goes to position `at` of the output. `before` and `after`
    /// are its neighbours in the input.
    fn observe(&mut self, at: usize, before: Option<char>, c: char, after: Option<char>) {
        let open = match c {
            '*' => &mut self.open_star,
            '~' => &mut self.open_tilde,
            '\n' => {
                self.open_star = None;
                self.open_tilde = None;
                return;
            }
            _ => return,
        };
        // A doubled mark is Markdown already.
        if before == Some(c) || after == Some(c) {
            return;
        }

        let can_close = can_be_inside(before) && can_be_outside(after);
        // A mark before a slash belongs to a path, as in `~/bin`.
        let can_open = can_be_outside(before) && can_be_inside(after) && after != Some('/');
        if can_close && let Some(start) = *open {
            *open = None;
            self.paired.extend([start, at]);
        } else if can_open {
            *open = Some(at);
        }
    }

    /// Copies `text`, which is the whole output, with each paired mark written twice.
    fn double_paired_marks(mut self, text: &str) -> String {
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

/// Quotes every line of a text that starts with `>>>`, which in mrkdwn quotes the whole text.
fn convert_block_quote(text: String) -> String {
    match text.strip_prefix(">>>") {
        Some(quoted) => quote(quoted.trim_start()),
        None => text,
    }
}

/// Makes every line of a text a Markdown quote.
pub(super) fn quote(text: &str) -> String {
    text.lines().map(|line| format!("> {line}")).collect::<Vec<_>>().join("\n")
}

/// The escapes of mrkdwn, each with the character that it stands for. `&amp;` is replaced last, so
/// that `&amp;lt;` becomes `&lt;` and not `<`.
const ENTITIES: [(&str, &str); 3] = [("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];

/// Converts the escape at the start of a text, if it starts with one of the [`ENTITIES`].
fn entity(text: &str) -> Option<Token> {
    let (entity, character) = ENTITIES.into_iter().find(|(entity, _)| text.starts_with(entity))?;
    Some(Token { converted: character.to_owned(), length: entity.len() })
}

/// Replaces all [`ENTITIES`] in a text with their characters.
pub(super) fn unescape(text: &str) -> String {
    let mut text = text.to_owned();
    for (entity, character) in ENTITIES {
        text = text.replace(entity, character);
    }
    text
}

/// Takes the URL at the start of a text as one token, so that nothing in the URL counts as markup.
fn bare_url(text: &str) -> Option<Token> {
    if !text.starts_with("http://") && !text.starts_with("https://") {
        return None;
    }

    let url = text.split(|c: char| c.is_whitespace() || c == '<').next()?;
    // Marks at the end may close an emphasis around the URL.
    let url = url.trim_end_matches(['*', '~', '_']);
    Some(Token { converted: unescape(url), length: url.len() })
}

/// Whether a reference's target starts with `mailto:`, `tel:` or a scheme such as `https://`.
fn is_url(target: &str) -> bool {
    ["mailto:", "tel:"].iter().any(|scheme| target.starts_with(scheme))
        || target
            .split_once("://")
            .is_some_and(|(scheme, _)| scheme.bytes().all(|b| b.is_ascii_alphanumeric()))
}

/// Like [`link`], but also converts a label that is bold as a whole, such as `*Runbook*`.
fn link_with_mrkdwn_label(label: &str, url: &str) -> String {
    match label.strip_prefix('*').and_then(|rest| rest.strip_suffix('*')) {
        Some(bold) if !bold.is_empty() && !bold.contains('*') => link(&format!("**{bold}**"), url),
        _ => link(label, url),
    }
}

/// Writes a link in Markdown. If the label or the URL is empty, the other is written alone.
pub(super) fn link(label: &str, url: &str) -> String {
    let label = label.split_whitespace().collect::<Vec<_>>().join(" ");
    // When a user types an email address or a phone number, Slack makes it the label of a link.
    let is_typed_address =
        ["mailto:", "tel:"].iter().any(|scheme| url.strip_prefix(scheme) == Some(&label));
    if url.is_empty() || is_typed_address {
        return label;
    }

    let url = url.replace(char::is_whitespace, "%20");
    if label.is_empty() || label == url {
        return url;
    }

    // Brackets that would end the label early become parentheses.
    let is_valid_label = has_balanced_brackets(&label) && !label.contains("](");
    let label = if is_valid_label { label } else { label.replace('[', "(").replace(']', ")") };
    format!("[{label}]({})", url.replace('(', "%28").replace(')', "%29"))
}

/// Whether each `[` in a text is closed, and each `]` closes one.
fn has_balanced_brackets(text: &str) -> bool {
    let final_depth = text.chars().try_fold(0_usize, |depth, c| match c {
        '[' => Some(depth + 1),
        ']' => depth.checked_sub(1),
        _ => Some(depth),
    });
    final_depth == Some(0)
}
