//! Finds the users and user groups that a text mentions.
//!
//! A user is mentioned in one of three ways. The first two are *explicit*, and a user can ask for
//! only the first to count:
//!
//! - `@bob`, anywhere in the text
//! - `bob:` or `bob,` at the start of the text
//! - `bob` as a whole word outside code and links
//!
//! Names can contain punctuation, so a text doesn't show where a name ends. `@a.b!` could mean
//! `a.b!`, `a.b` or `a`, and the longest name that exists wins. A name can also have a *suffix*, as
//! in `bob~k3v9xq`, which tells apart users who have claimed the same nickname.
//!
//! The server that accepts a message decides its mentions once, and stores account IDs with it,
//! because names can change hands later.
//!
//! Nobody can mention a user who is hidden from them. So every function here that finds users takes
//! the text's author, and resolves names as [`ReplicatedState::account_for`] does.

use crate::chat::features::account::notifications::preferences_of;
use crate::chat::state::ReplicatedState;
use crate::types::event::MENTIONS_MAX;
use crate::types::id::AccountId;
use crate::types::mentioned::MentionedUsers;
use crate::types::message_style::Manner;
use crate::types::strings::invisible::is_invisible;
use crate::types::strings::name::fold;
use crate::types::text::{MentionMatcher, Span, spans};
use crate::wire::session::NICK_CHARS_MAX;

/// The length of a suffix, in characters, including its `~`.
const SUFFIX_CHARS: usize = 7;
/// The maximum length of a nickname with its suffix, in characters.
const NAME_CHARS_MAX: usize = NICK_CHARS_MAX + SUFFIX_CHARS;
/// The maximum number of lookups for names after an `@` in one text. No real conversation needs
/// more.
const EXPLICIT_LOOKUPS_MAX: usize = 128;
/// The most lookups for names without an `@` in one text. This bounds the work that a long
/// message causes.
const WORD_LOOKUPS_MAX: usize = 5000;

/// The eligible users that a text mentions, up to [`MENTIONS_MAX`]. Explicit mentions come first.
pub(crate) fn mentions(
    text: &str,
    state: &ReplicatedState,
    author: AccountId,
    is_eligible: impl Fn(&AccountId) -> bool,
) -> Vec<AccountId> {
    let lookup = |name: &str| state.account_for(author, name).filter(&is_eligible);
    let lookup_without_at =
        |name: &str| lookup(name).filter(|account| !preferences_of(state, *account).requires_at);
    let mut found = explicit_mentions(text, lookup, lookup_without_at);

    // Strip a prefix such as `/me`, which does not mention a user called "me".
    let (_manner, text) = Manner::of(text);
    let names =
        candidates(text, |name| lookup(name).is_some(), |start| state.has_nick_prefix(start));
    if names.is_empty() {
        return found;
    }

    // The code that highlights names in clients decides which of the candidates count, so that the
    // two agree.
    for span in spans(text, &matcher_for(names)) {
        let Span::Name(name) = span else { continue };
        let account = match name.strip_prefix('@') {
            Some(name) => lookup(name),
            None => lookup_without_at(&name),
        };
        if let Some(account) = account
            && found.len() < MENTIONS_MAX
            && !found.contains(&account)
        {
            found.push(account);
        }
    }
    found
}

/// A matcher with which [`spans`] finds these names in a text, outside code and links.
fn matcher_for<'a>(names: impl IntoIterator<Item = &'a str>) -> MentionMatcher {
    // A client would also pass its user's own name and highlight words.
    MentionMatcher::new("", [], names)
}

/// The existing names that occur in a text. This is a quick first pass, so some of them may be
/// inside code or links, or not be whole words.
///
/// `is_name` says whether a name exists. `is_prefix` says whether any nickname starts with a
/// string, so that the search can stop early.
fn candidates(
    text: &str,
    is_name: impl Fn(&str) -> bool,
    is_prefix: impl Fn(&str) -> bool,
) -> Vec<&str> {
    // A name can start or end at any byte offset, except between two ASCII letters or digits.
    let is_alphanumeric_at =
        |offset: usize| text.as_bytes().get(offset).is_some_and(u8::is_ascii_alphanumeric);
    let is_boundary = |offset: usize| {
        offset == 0 || !(is_alphanumeric_at(offset - 1) && is_alphanumeric_at(offset))
    };
    let mut found = Vec::new();
    let mut lookups = 0;

    // For each ASCII character, whether any name starts with it, or `None` until that is needed.
    // Most words are ruled out by their first character alone.
    let mut starts_a_name: [Option<bool>; 128] = [None; 128];
    for (start, first_char) in text.char_indices().filter(|(start, _)| is_boundary(*start)) {
        if let Some(cached) = starts_a_name.get_mut(first_char as usize) {
            let may_be_name = *cached.get_or_insert_with(|| is_prefix(&text[start..=start]));
            if !may_be_name {
                continue;
            }
        }

        // Try each prefix of the word that ends at a boundary, shortest first.
        let word = first_word(&text[start..]);
        let ends = word.char_indices().map(|(offset, c)| offset + c.len_utf8());
        for end in ends.filter(|end| is_boundary(start + end)) {
            if lookups == WORD_LOOKUPS_MAX {
                return found;
            }

            lookups += 1;
            let name = &word[..end];
            if is_name(name) {
                found.push(name);
            }

            // Stop if no longer prefix can be a name. `is_prefix` doesn't know suffixes.
            let without_suffix = name.split_once('~').map_or(name, |(nick, _)| nick);
            if end < word.len() && !is_prefix(without_suffix) {
                break;
            }
        }
    }
    found
}

/// The accounts that a text mentions explicitly, in the order of the text. `lookup` resolves a name
/// that follows an `@`, and `lookup_without_at` resolves the name in a leading `name:` or `name,`.
fn explicit_mentions(
    text: &str,
    lookup: impl Fn(&str) -> Option<AccountId>,
    lookup_without_at: impl Fn(&str) -> Option<AccountId>,
) -> Vec<AccountId> {
    let leading = possible_leading_names(text).into_iter().find_map(lookup_without_at);
    let others = resolve_at_names(text, lookup)
        .into_iter()
        .map(|(_, account)| account)
        .filter(|account| Some(*account) != leading);
    leading.into_iter().chain(others).take(MENTIONS_MAX).collect()
}

/// The eligible users that a text mentions with `@`, in the order of the text.
/// The search stops at one more than [`MENTIONS_MAX`], so that the caller can tell that there are
/// too many.
pub(crate) fn at_mentions(
    text: &str,
    state: &ReplicatedState,
    author: AccountId,
    is_eligible: impl Fn(&AccountId) -> bool,
) -> Vec<AccountId> {
    let lookup = |name: &str| state.account_for(author, name).filter(&is_eligible);
    resolve_at_names(text, lookup).into_iter().map(|(_, account)| account).collect()
}

/// Builds the record, stored with a message, of the account that each `@name` in its text means.
/// Nothing is recorded if the text has no `@`, or names too many users.
///
/// If the text is an edit, `before` is the record of the previous version, whose names keep their
/// meaning. The author has already received that record, so it reveals nothing new.
pub(crate) fn mentioned_users(
    text: &str,
    state: &ReplicatedState,
    author: AccountId,
    before: &MentionedUsers,
) -> MentionedUsers {
    let found = resolve_at_names(text, |name| {
        before.account(name).or_else(|| state.account_for(author, name))
    });
    if !text.contains('@') || found.len() > MENTIONS_MAX {
        return MentionedUsers::UNRECORDED;
    }

    let users = found.into_iter().map(|(name, account)| (name.to_owned(), account));
    MentionedUsers::new(users.collect())
}

/// The part of a record that its author can still see. A user can become hidden from the author
/// after a text was written.
fn still_visible(
    recorded: &MentionedUsers,
    state: &ReplicatedState,
    author: AccountId,
) -> MentionedUsers {
    let visible = recorded.iter().filter(|(_, user)| !state.hides_user(author, *user));
    MentionedUsers::new(visible.map(|(name, user)| (name.to_owned(), user)).collect())
}

/// Rewrites each `@name` outside code that no longer means the `recorded` user. For example, if Bob
/// was mentioned as `@bob` and is now called `rob`, the result has `@rob`. The name of a user who
/// is now hidden from the author stays as it was typed.
pub(crate) fn with_current_nicks(
    text: &str,
    recorded: &MentionedUsers,
    state: &ReplicatedState,
    author: AccountId,
) -> String {
    let recorded = still_visible(recorded, state, author);
    let mut result = String::new();
    let mut rest = text;
    let mut is_in_code = false;
    while let Some((before, after)) = rest.split_once('@') {
        // Each backtick opens or closes code, so an odd number of them flips the state.
        is_in_code ^= before.matches('`').count() % 2 == 1;
        let is_mention = !is_in_code && !before.ends_with(char::is_alphanumeric);
        result.extend([before, "@"]);
        rest = after;

        let recorded_user = possible_names_after_at(after)
            .into_iter()
            .find_map(|name| Some((name, recorded.account(name)?)));
        if is_mention
            && let Some((name, account)) = recorded_user
            && state.account(name) != Some(account)
            && let Some(nick) = state.nick(account)
        {
            result.push_str(&nick);
            // Skip the old name.
            rest = &after[name.len()..];
        }
    }
    result + rest
}

/// The names of the user groups that a text mentions with `@`, outside code and links. An external
/// user can't mention groups.
pub(crate) fn mentioned_groups<'a>(
    text: &str,
    state: &'a ReplicatedState,
    author: AccountId,
) -> Vec<&'a str> {
    // Look up users too, so that `@ops.bob` means a user of that name and not the group `ops`.
    let lookup = |name: &str| match state.mentioned_group(name) {
        Some(group) => Some(Named::Group(group)),
        None => state.account_for(author, name).map(|_| Named::User),
    };
    let mut groups = Vec::new();
    for (_, named) in resolve_at_names(text, lookup) {
        if let Named::Group(group) = named {
            groups.push(group);
        }
    }
    if groups.is_empty() || state.is_external(author) {
        return Vec::new();
    }

    let text_spans = spans(text, &matcher_for(groups.iter().copied()));
    groups.into_iter().filter(|group| is_named_with_at(&text_spans, group)).collect()
}

/// What a name after an `@` refers to.
#[derive(PartialEq)]
enum Named<'a> {
    Group(&'a str),
    User,
}

/// Whether one of these spans is `@group`, ignoring case and Unicode variants.
fn is_named_with_at(spans: &[Span], group: &str) -> bool {
    spans.iter().any(|span| match span {
        Span::Name(name) => name.strip_prefix('@').map(fold) == Some(fold(group)),
        _ => false,
    })
}

/// For each `@` in a text, finds the longest name after it that `lookup` resolves. Returns those
/// names, each with its meaning, which is what `lookup` returned. Each meaning is listed once. The
/// search stops at one more than [`MENTIONS_MAX`].
fn resolve_at_names<T: PartialEq>(
    text: &str,
    lookup: impl Fn(&str) -> Option<T>,
) -> Vec<(&str, T)> {
    let mut found = Vec::<(&str, T)>::new();
    let mut lookups_left = EXPLICIT_LOOKUPS_MAX;

    for (at, _) in text.match_indices('@') {
        // `me@bob.org` is not a mention.
        if text[..at].ends_with(char::is_alphanumeric) {
            continue;
        }

        let names = possible_names_after_at(&text[at + 1..]);
        for name in names.into_iter().take(lookups_left) {
            lookups_left -= 1;
            let Some(meaning) = lookup(name) else { continue };
            if found.iter().all(|(_, other)| *other != meaning) {
                found.push((name, meaning));
            }
            break;
        }

        if lookups_left == 0 || found.len() > MENTIONS_MAX {
            break;
        }
    }
    found
}

/// The longest prefix of a text that could be a name. It ends before the first space or other
/// invisible character, and has at most [`NAME_CHARS_MAX`] characters.
fn first_word(text: &str) -> &str {
    for (count, (at, c)) in text.char_indices().enumerate() {
        if count == NAME_CHARS_MAX || is_invisible(c) {
            return &text[..at];
        }
    }
    text
}

/// The possible names in a leading `name:` or `name,`, longest first.
fn possible_leading_names(text: &str) -> Vec<&str> {
    let word = first_word(text);
    let ends = word.char_indices().rev().filter(|(_, c)| matches!(c, ':' | ','));
    ends.map(|(end, _)| &word[..end]).filter(|name| !name.is_empty()).collect()
}

/// The possible names at the start of `text`, which follows an `@`, longest first.
///
/// A name can be the whole word, or end before any punctuation in it. The exceptions are `-`, `_`
/// and `~` inside the word, which join the parts of a name. For example, `ann_b's!` gives
/// `ann_b's!`, `ann_b's` and `ann_b`, but not `ann`.
fn possible_names_after_at(text: &str) -> Vec<&str> {
    let word = first_word(text);
    let mut names = vec![word];
    let mut is_in_trailing_punctuation = true;
    for (end, c) in word.char_indices().rev() {
        if c.is_alphanumeric() {
            is_in_trailing_punctuation = false;
        } else if is_in_trailing_punctuation || !matches!(c, '-' | '_' | '~') {
            names.push(&word[..end]);
        }
    }
    names.retain(|name| !name.is_empty());
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The indexes of the users that a text mentions, from a fixed list.
    fn mentioned(text: &str) -> Vec<u128> {
        let users = ["ann", "bob", "ann_b", "Zoë", "bob~k3v9xq", "a.b", ":o"];
        let lookup = |name: &str| {
            let index = users.iter().position(|known| *known == name)?;
            Some(AccountId::new(index as u128))
        };
        explicit_mentions(text, lookup, lookup).into_iter().map(AccountId::bits).collect()
    }

    #[test]
    fn at_sign_or_leading_name_is_a_mention() {
        assert_eq!(mentioned("@ann and @bob, tea?"), [0, 1]);
        assert_eq!(
            [mentioned("bob: tea?"), mentioned("bob, tea?"), mentioned("bob tea?")],
            [vec![1], vec![1], vec![]]
        );
        assert_eq!([mentioned("tea, bob: tea"), mentioned("ann:bob: tea")], [vec![], vec![0]]);
        assert_eq!(mentioned("(@Zoë)... @@ann @ann"), [3, 0], "each user is listed once");
        assert_eq!(mentioned("me@bob.org, @ bob"), []);
    }

    #[test]
    fn longest_existing_name_wins() {
        assert_eq!(
            [mentioned("@ann_b's"), mentioned("@ann_c"), mentioned("@ann_")],
            [vec![2], vec![], vec![0]]
        );
        assert_eq!(
            [mentioned("@bob~k3v9xq!"), mentioned("@a.b."), mentioned("@ann,@bob")],
            [vec![4], vec![5], vec![0, 1]]
        );
        assert_eq!(
            [mentioned("@:o"), mentioned(":o: hm"), mentioned("@ann\u{200b}x")],
            [vec![6], vec![6], vec![0]]
        );
    }

    #[test]
    fn names_with_punctuation_or_a_suffix_are_candidates_within_a_bounded_search() {
        let nicks = ["bob", "a.b", "Zoë"];
        let is_name = |name: &str| nicks.contains(&name) || name == "bob~k3v9xq";
        let is_prefix = |start: &str| nicks.iter().any(|nick| nick.starts_with(start));
        let found = candidates("hi a.b, Zoë and bob~k3v9xq! kabob", is_name, is_prefix);
        assert_eq!(found, ["a.b", "Zoë", "bob", "bob~k3v9xq"]);
        // Each "b" uses up one lookup before the search reaches "bob".
        let found_after =
            |words| candidates(&format!("{}bob", "b ".repeat(words)), is_name, is_prefix).len();
        assert_eq!([WORD_LOOKUPS_MAX - 1, WORD_LOOKUPS_MAX].map(found_after), [1, 0]);
    }

    #[test]
    fn mentions_and_lookups_are_bounded() {
        let names = |n: usize| (0..n).map(|n| format!("@p{n} ")).collect::<String>();
        let everybody = |name: &str| name.strip_prefix('p')?.parse().ok().map(AccountId::new);
        assert_eq!(explicit_mentions(&names(3), everybody, everybody).len(), 3);
        assert_eq!(explicit_mentions(&names(99), everybody, everybody).len(), MENTIONS_MAX);
        let looked_up = std::cell::Cell::new(0);
        let nobody = |_: &str| {
            looked_up.set(looked_up.get() + 1);
            None
        };
        assert_eq!(
            (explicit_mentions(&names(999), nobody, nobody).len(), looked_up.get()),
            (0, EXPLICIT_LOOKUPS_MAX)
        );
    }

    #[test]
    fn lookup_covers_longest_name_with_suffix() {
        let longest = std::cell::Cell::new(0);
        let nobody = |name: &str| {
            longest.set(longest.get().max(name.chars().count()));
            None
        };
        explicit_mentions(&format!("@{}", "é".repeat(99)), nobody, nobody);
        assert_eq!(longest.get(), NICK_CHARS_MAX + "~k3v9xq".len());
    }
}
