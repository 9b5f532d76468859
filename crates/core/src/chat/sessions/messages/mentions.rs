//! Finds the users that a text mentions: `@bob` anywhere, `bob:` or `bob,` at the start, or `bob`
//! as a whole word outside code and links. A user can ask for only `@bob` to count.
//!
//! The server that accepts the message decides this once, and stores account IDs with it, because
//! names can change hands later.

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

/// The maximum length of a nickname with its suffix, in characters.
const NAME_CHARS_MAX: usize = NICK_CHARS_MAX + 7;
/// The maximum number of lookups for explicit mentions in one text. No real conversation needs
/// more.
const EXPLICIT_LOOKUPS_MAX: usize = 128;
/// The most lookups for names without an `@` in one text. This bounds the work that a long
/// message causes.
const WORD_LOOKUPS_MAX: usize = 5000;

/// The eligible users that a text mentions, up to [`MENTIONS_MAX`]. Explicit mentions come first.
pub(crate) fn mentions(
    text: &str,
    state: &ReplicatedState,
    is_eligible: impl Fn(&AccountId) -> bool,
) -> Vec<AccountId> {
    let who = |name: &str| state.account(name).filter(&is_eligible);
    let without_at =
        |name: &str| who(name).filter(|account| !preferences_of(state, *account).requires_at);
    let mut found = explicit_mentions(text, who, without_at);

    // `/me` does not mention a user called "me".
    let (_, text) = Manner::of(text);
    let names = candidates(text, |name| who(name).is_some(), |start| state.has_nick_prefix(start));
    if names.is_empty() {
        return found;
    }

    // The code that highlights names in clients decides which of them count, so that the two agree.
    for span in spans(text, &MentionMatcher::new("", [], names)) {
        let Span::Name(name) = span else { continue };
        let account = match name.strip_prefix('@') {
            Some(name) => who(name),
            None => without_at(&name),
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

/// The names that occur in a text. Not all of them need be whole words.
///
/// `is_prefix` says whether any name starts with a string, so that the search can stop early.
fn candidates(
    text: &str,
    is_name: impl Fn(&str) -> bool,
    is_prefix: impl Fn(&str) -> bool,
) -> Vec<&str> {
    let is_letter = |at: usize| text.as_bytes().get(at).is_some_and(u8::is_ascii_alphanumeric);
    let is_boundary = |at: usize| at == 0 || !(is_letter(at - 1) && is_letter(at));
    let mut found = Vec::new();
    let mut lookups = 0;

    // Whether any name starts with each ASCII character. Most words are ruled out by that alone.
    let mut is_initial = [None; 128];
    for (start, first) in text.char_indices().filter(|(start, _)| is_boundary(*start)) {
        if let Some(known) = is_initial.get_mut(first as usize)
            && !*known.get_or_insert_with(|| is_prefix(&text[start..=start]))
        {
            continue;
        }

        let word = name_in(&text[start..]);
        let ends = word.char_indices().map(|(at, c)| at + c.len_utf8());
        for end in ends.filter(|end| is_boundary(start + end)) {
            if lookups == WORD_LOOKUPS_MAX {
                return found;
            }

            lookups += 1;
            let name = &word[..end];
            if is_name(name) {
                found.push(name);
            }

            let without_suffix = name.split_once('~').map_or(name, |(nick, _)| nick);
            if end < word.len() && !is_prefix(without_suffix) {
                break;
            }
        }
    }
    found
}

/// The accounts that a text mentions explicitly, in its order. `who` looks up a name that follows
/// an `@`, and `without_at` looks up the name in a leading `name:` or `name,`.
fn explicit_mentions(
    text: &str,
    who: impl Fn(&str) -> Option<AccountId>,
    without_at: impl Fn(&str) -> Option<AccountId>,
) -> Vec<AccountId> {
    // Names can contain punctuation, so the longest existing name wins.
    let leading = addressed(text).into_iter().find_map(without_at);
    let others = at_mentions(text, who).into_iter().filter(|account| Some(*account) != leading);
    leading.into_iter().chain(others).take(MENTIONS_MAX).collect()
}

/// The accounts that a text mentions with `@`, in its order. The search stops at one more than
/// [`MENTIONS_MAX`].
pub(crate) fn at_mentions(text: &str, who: impl Fn(&str) -> Option<AccountId>) -> Vec<AccountId> {
    named_after_at(text, who).into_iter().map(|(_, account)| account).collect()
}

/// The users that a text names with `@`. If the text is an edit, `before` holds the users of the
/// previous version, whose names keep their meaning.
pub(crate) fn mentioned_users(
    text: &str,
    state: &ReplicatedState,
    author: AccountId,
    before: &MentionedUsers,
) -> MentionedUsers {
    let found = named_after_at(text, |name| {
        before.account(name).or_else(|| state.account_for(author, name))
    });
    if !text.contains('@') || found.len() > MENTIONS_MAX {
        return MentionedUsers::UNRECORDED;
    }

    let users = found.into_iter().map(|(name, account)| (name.to_owned(), account));
    MentionedUsers::new(users.collect())
}

/// Rewrites each `@name` outside code that has changed hands since it was recorded, so that it
/// still means the same user.
pub(crate) fn with_current_nicks(
    text: &str,
    recorded: &MentionedUsers,
    state: &ReplicatedState,
) -> String {
    let mut result = String::new();
    let mut rest = text;
    let mut is_in_code = false;
    while let Some((before, after)) = rest.split_once('@') {
        // Each backtick opens or closes code.
        is_in_code ^= before.matches('`').count() % 2 == 1;
        let is_mention = !is_in_code && !before.ends_with(char::is_alphanumeric);
        result.extend([before, "@"]);
        rest = after;

        let named = names_after_at(after)
            .into_iter()
            .find_map(|name| Some((name, recorded.account(name)?)));
        if is_mention
            && let Some((name, account)) = named
            && state.account(name) != Some(account)
            && let Some(nick) = state.nick(account)
        {
            result.push_str(&nick);
            rest = &after[name.len()..];
        }
    }
    result + rest
}

/// The user groups that a text mentions outside code and links.
pub(crate) fn mentioned_groups<'a>(
    text: &str,
    state: &'a ReplicatedState,
    author: AccountId,
) -> Vec<&'a str> {
    // Users' names are looked up too, as `Some(None)`, so that a longer one wins over a group's.
    let meaning =
        |name: &str| state.mentioned_group(name).map(Some).or(state.account(name).map(|_| None));
    let groups: Vec<_> =
        named_after_at(text, meaning).into_iter().filter_map(|(_, group)| group).collect();
    if groups.is_empty() || state.is_external(author) {
        return Vec::new();
    }

    let names = spans(text, &MentionMatcher::new("", [], groups.iter().copied()));
    groups.into_iter().filter(|group| is_named_with_at(&names, group)).collect()
}

/// Whether one of these spans is `@group`, in any spelling.
fn is_named_with_at(spans: &[Span], group: &str) -> bool {
    spans.iter().any(|span| match span {
        Span::Name(name) => name.strip_prefix('@').map(fold) == Some(fold(group)),
        _ => false,
    })
}

/// For each `@` in a text, the longest name after it that `who` knows, and what that name means.
/// Each meaning is listed once. The search stops at one more than [`MENTIONS_MAX`].
fn named_after_at<T: PartialEq>(text: &str, who: impl Fn(&str) -> Option<T>) -> Vec<(&str, T)> {
    let mut found = Vec::<(&str, T)>::new();
    let mut lookups_left = EXPLICIT_LOOKUPS_MAX;

    for (at, _) in text.match_indices('@') {
        // `me@bob.org` is not a mention.
        if text[..at].ends_with(char::is_alphanumeric) {
            continue;
        }

        let names = names_after_at(&text[at + 1..]);
        for name in names.into_iter().take(lookups_left) {
            lookups_left -= 1;
            let Some(meaning) = who(name) else { continue };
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

/// The longest prefix of a text that could be a name.
fn name_in(text: &str) -> &str {
    for (count, (at, c)) in text.char_indices().enumerate() {
        if count == NAME_CHARS_MAX || is_invisible(c) {
            return &text[..at];
        }
    }
    text
}

/// The possible names in a leading `name:` or `name,`, longest first.
fn addressed(text: &str) -> Vec<&str> {
    let name = name_in(text);
    let ends = name.char_indices().rev().filter(|(_, c)| matches!(c, ':' | ','));
    ends.map(|(end, _)| &name[..end]).filter(|name| !name.is_empty()).collect()
}

/// The possible names after an `@`, longest first: the whole word, then without trailing
/// punctuation, or cut at inner punctuation other than that which joins parts of a name.
fn names_after_at(text: &str) -> Vec<&str> {
    let name = name_in(text);
    let mut names = vec![name];
    let mut is_trailing = true;
    for (end, c) in name.char_indices().rev() {
        if c.is_alphanumeric() {
            is_trailing = false;
        } else if is_trailing || !matches!(c, '-' | '_' | '~') {
            names.push(&name[..end]);
        }
    }
    names.retain(|name| !name.is_empty());
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The indexes of the users that a text mentions, from a fixed list.
    fn of(text: &str) -> Vec<u128> {
        let users = ["ann", "bob", "ann_b", "Zoë", "bob~k3v9xq", "a.b", ":o"];
        let who = |name: &str| {
            let index = users.iter().position(|known| *known == name)?;
            Some(AccountId::new(index as u128))
        };
        explicit_mentions(text, who, who).into_iter().map(AccountId::bits).collect()
    }

    #[test]
    fn at_sign_or_leading_name_is_a_mention() {
        assert_eq!(of("@ann and @bob, tea?"), [0, 1]);
        assert_eq!([of("bob: tea?"), of("bob, tea?"), of("bob tea?")], [vec![1], vec![1], vec![]]);
        assert_eq!([of("tea, bob: tea"), of("ann:bob: tea")], [vec![], vec![0]]);
        assert_eq!(of("(@Zoë)... @@ann @ann"), [3, 0], "each once");
        assert_eq!(of("me@bob.org, @ bob"), []);
    }

    #[test]
    fn longest_existing_name_wins() {
        assert_eq!([of("@ann_b's"), of("@ann_c"), of("@ann_")], [vec![2], vec![], vec![0]]);
        assert_eq!(
            [of("@bob~k3v9xq!"), of("@a.b."), of("@ann,@bob")],
            [vec![4], vec![5], vec![0, 1]]
        );
        assert_eq!([of("@:o"), of(":o: hm"), of("@ann\u{200b}x")], [vec![6], vec![6], vec![0]]);
    }

    #[test]
    fn names_with_punctuation_or_a_suffix_are_candidates_within_a_bounded_search() {
        let nicks = ["bob", "a.b", "Zoë"];
        let is_name = |name: &str| nicks.contains(&name) || name == "bob~k3v9xq";
        let is_prefix = |start: &str| nicks.iter().any(|nick| nick.starts_with(start));
        let found = candidates("hi a.b, Zoë and bob~k3v9xq! kabob", is_name, is_prefix);
        assert_eq!(found, ["a.b", "Zoë", "bob", "bob~k3v9xq"]);
        let after =
            |words| candidates(&format!("{}bob", "b ".repeat(words)), is_name, is_prefix).len();
        assert_eq!([WORD_LOOKUPS_MAX - 1, WORD_LOOKUPS_MAX].map(after), [1, 0]);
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
