//! Names after `@`: turns the full names that a user types into nicknames, and keeps a mention on
//! its user after a rename.

use std::borrow::Cow;

use chatty_protocol::types::attention::RoomMention;
use chatty_protocol::types::id::AccountId;
use chatty_protocol::types::mentioned::MentionedUsers;
use chatty_protocol::types::strings::name::fold;

use super::View;
use super::outgoing::Prepared;
use crate::attention::mentions::retain_highlights;
use crate::conversations::timeline::RawEntry;
use crate::model::{Author, ConversationId, TimelineEntry};
use crate::tr;

/// How many users a question lists.
const CHOICES_MAX: usize = 5;

/// A user who can be named.
struct Candidate<'a> {
    nick: &'a str,
    /// The full name, which is empty if the user's profile is not loaded.
    name: &'a str,
    is_member: bool,
    /// Whether the full name could be taken for another user's.
    has_namesake: bool,
}

/// What follows an `@`.
enum Meaning<'a> {
    /// This many bytes stand for a nickname.
    Nick(usize, &'a str),
    /// This many bytes may stand for any of these users.
    Unclear(usize, Vec<&'a Candidate<'a>>),
}

/// Replaces what follows each `@` that can start a mention. `replace` gets the text after the `@`,
/// and returns how many bytes to replace, and their replacement. Code spans and blocks stay
/// unchanged.
fn replace_names<'a>(
    text: &str,
    mut replace: impl FnMut(&str) -> Option<(usize, &'a str)>,
) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some(at) = rest.find(['@', '`']) {
        result.push_str(&rest[..at]);
        rest = &rest[at..];

        let Some(after) = rest.strip_prefix('@') else {
            let length = code_length(rest);
            result.push_str(&rest[..length]);
            rest = &rest[length..];
            continue;
        };

        let word = result.rsplit(char::is_whitespace).next().unwrap_or_default();
        let is_inside_word_or_url = word.ends_with(char::is_alphanumeric) || word.contains("://");
        result.push('@');
        rest = after;
        if !is_inside_word_or_url && let Some((length, name)) = replace(after) {
            result.push_str(name);
            rest = &after[length..];
        }
    }
    result + rest
}

/// The length of the code at the start of a text, including its backticks. If they are never
/// closed, it is the length of the opening ones.
fn code_length(text: &str) -> usize {
    let inner = text.trim_start_matches('`');
    let fence = &text[..text.len() - inner.len()];
    match inner.find(fence) {
        Some(end) => fence.len() + end + fence.len(),
        None => fence.len(),
    }
}

/// The length of a name at the start of a text, if it is there as whole words, ignoring case.
fn length_of(name: &str, text: &str) -> Option<usize> {
    let end = text.char_indices().nth(name.chars().count()).map_or(text.len(), |(at, _)| at);
    let mut after = text[end..].chars();
    let word_continues = match after.next() {
        Some('-' | '_' | '.' | '~') => after.next().is_some_and(char::is_alphanumeric),
        next => next.is_some_and(char::is_alphanumeric),
    };

    let is_match =
        !name.is_empty() && !word_continues && text[..end].to_lowercase() == name.to_lowercase();
    is_match.then_some(end)
}

/// Works out whom the text after an `@` names. Returns `None` if it needs no change.
///
/// `knows_all` says whether the users include all members, without which no first name is known to
/// be unique.
fn meaning<'a>(text: &str, users: &'a [Candidate<'a>], knows_all: bool) -> Option<Meaning<'a>> {
    // A nickname comes first. Otherwise the name "Dan Please" would take the mention in "@dan
    // please".
    if let Some(user) = users.iter().find(|user| length_of(user.nick, text).is_some()) {
        let length = length_of(user.name, text).filter(|length| *length > user.nick.len())?;
        return Some(Meaning::Nick(length, user.nick));
    }
    if RoomMention::NAMES.iter().any(|(name, _)| length_of(name, text).is_some()) {
        return None;
    }

    let matches = users.iter().filter_map(|user| {
        let first = user.name.split(' ').next().filter(|_| user.is_member);
        let length = length_of(user.name, text).or_else(|| length_of(first?, text))?;
        Some(((length, user.is_member), user))
    });

    // The longest match wins. Among equally long ones, members win.
    let best @ (length, is_member) = matches.clone().map(|(rank, _)| rank).max()?;
    let found: Vec<_> = matches.filter(|(rank, _)| *rank == best).map(|(_, user)| user).collect();
    if let [user] = found[..] {
        let is_full_name = length_of(user.name, text) == Some(length);
        if (knows_all && is_member) || (is_full_name && !user.has_namesake) {
            return Some(Meaning::Nick(length, user.nick));
        }
    }
    Some(Meaning::Unclear(length, found))
}

/// The warning that `typed` may mean any of these users.
fn unclear_name_question(typed: &str, users: &[&Candidate<'_>]) -> String {
    let choices =
        users.iter().take(CHOICES_MAX).map(|user| format!("@{} ({})", user.nick, user.name));
    tr!(
        "view-name-unclear",
        "@{name} notifies nobody, because it may mean several people. Write one of these instead: {choices}.",
        name = typed,
        choices = choices.collect::<Vec<_>>().join(", ")
    )
}

impl View {
    /// Replaces each name that can mean only one user with their nickname. The warning is about the
    /// first name that is ambiguous. Front ends without profiles show only nicknames, so their
    /// texts stay as they are.
    pub(super) fn with_nicks(&self, conv: ConversationId, text: &str) -> Prepared {
        let Some(conversation) = self.conversations.get(&conv).filter(|_| text.contains('@'))
        else {
            return Prepared { text: text.to_owned(), warning: None };
        };

        let members = &conversation.members;
        let is_member = |account| {
            conv == ConversationId::Person(account)
                || members.people.iter().any(|member| member.account == account)
        };
        let mut profiles: Vec<_> = self.people.known().collect();
        profiles.sort_by_key(|profile| profile.account);
        profiles.dedup_by_key(|profile| profile.account);

        let is_loaded =
            |account| profiles.binary_search_by_key(&account, |profile| profile.account).is_ok();
        let knows_all = members.people.len() >= members.total as usize
            && members.people.iter().all(|member| is_loaded(member.account));
        let unloaded = members.people.iter().filter(|member| !is_loaded(member.account));
        let unloaded = unloaded.map(|member| Candidate {
            nick: &member.nick,
            name: "",
            is_member: true,
            has_namesake: false,
        });

        let loaded = profiles.iter().map(|profile| Candidate {
            nick: &profile.nick,
            name: &profile.name,
            is_member: is_member(profile.account),
            has_namesake: profile.is_name_ambiguous,
        });
        let users: Vec<_> = loaded.chain(unloaded).collect();

        let mut question = None;
        let is_group = |after: &str| {
            self.user_groups.names.iter().any(|(name, _)| length_of(name, after).is_some())
        };

        let text = replace_names(text, |after| {
            match meaning(after, &users, knows_all).filter(|_| !is_group(after))? {
                Meaning::Nick(length, nick) => Some((length, nick)),
                Meaning::Unclear(length, users) => {
                    question.get_or_insert(unclear_name_question(&after[..length], &users));
                    None
                }
            }
        });
        Prepared { text, warning: question }
    }

    fn current_nick(&self, conv: ConversationId, account: AccountId) -> Option<&str> {
        if account == self.session.me() {
            return Some(self.session.my_name());
        }

        let mut members = self.conversations.get(&conv)?.members.people.iter();
        let member =
            members.find(|member| member.account == account).map(|member| member.nick.as_str());
        let profile = || {
            self.people
                .known()
                .find(|profile| profile.account == account)
                .map(|profile| profile.nick.as_str())
        };
        member.or_else(profile).filter(|nick| !nick.is_empty())
    }

    /// An entry whose mentions have their users' current nicknames, as far as those are known.
    pub(super) fn with_current_nicks<'a>(
        &self,
        conv: ConversationId,
        mut entry: Cow<'a, RawEntry>,
    ) -> Cow<'a, RawEntry> {
        let users = entry.mentioned.iter().map(|(typed, account)| {
            let current = self.current_nick(conv, account).filter(|nick| fold(nick) != fold(typed));
            (typed.to_owned(), current, account)
        });
        let users: Vec<_> = users.collect();
        if users.iter().all(|(_, current, _)| current.is_none()) {
            return entry;
        }

        let text = replace_names(&entry.text, |after| {
            users.iter().find_map(|(typed, current, _)| {
                let length = length_of(typed, after)?;
                current.map(|nick| (length, nick))
            })
        });
        let renamed = users
            .into_iter()
            .map(|(typed, current, account)| (current.map_or(typed, str::to_owned), account));

        let owned = entry.to_mut();
        owned.set_text(&crate::conversations::entry_text::as_typed(owned.kind, &text));
        owned.mentioned = MentionedUsers::new(renamed.collect());
        entry
    }

    /// Adds the users whom an entry mentions. The user's own nickname stays highlighted only if it
    /// referred to them when the message was sent.
    pub(super) fn add_mentioned(&self, entry: &RawEntry, shown: &mut TimelineEntry) {
        if !entry.mentioned.is_recorded() {
            return;
        }

        let me = self.session.me();
        let my_name = self.session.my_name();
        let users =
            entry.mentioned.iter().map(|(nick, account)| Author::new(account, nick, account == me));
        shown.mentioned = Some(users.collect());
        if entry.mentioned.account(my_name) != Some(me) {
            let stays =
                |word: &str| word.strip_prefix('@').is_none_or(|name| fold(name) != fold(my_name));
            if let Some(rich) = &mut shown.rich_text {
                retain_highlights(rich, &stays);
            }

            let has_highlight = retain_highlights(&mut shown.text, &stays);
            shown.mentions_me &= has_highlight || entry.mentions_me;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The text with nicknames, and `?` after each `@` that is unclear.
    fn resolve(text: &str, knows_all: bool) -> String {
        let user = |nick, name, is_member| Candidate {
            nick,
            name,
            is_member,
            has_namesake: name == "Bo Ek",
        };
        let users = [
            user("clara-weiß", "Clara Weiß", true),
            user("alee", "Ann Lee", true),
            user("apark", "Ann Park", true),
            user("dan", "Dan Roe", true),
            user("max", "Dan Max", true),
            user("bo1", "Bo Ek", true),
            user("bo2", "Bo Ek", false),
            user("eve1", "Eve Stone", false),
        ];
        replace_names(text, |after| match meaning(after, &users, knows_all)? {
            Meaning::Nick(length, nick) => Some((length, nick)),
            Meaning::Unclear(..) => Some((0, "?")),
        })
    }

    #[test]
    fn unique_full_or_first_name_becomes_a_nickname() {
        for (typed, sent) in [
            ("@Clara Weiß, @clara!", "@clara-weiß, @clara-weiß!"),
            ("(@ann lee) @Ann Parker", "(@alee) @?Ann Parker"),
            ("@Dan Roe @Dan Max", "@dan @Dan Max"),
            ("@Bo Ek @Eve Stone @Eve", "@bo1 @eve1 @Eve"),
            ("`@Clara` ```\n@Clara\n``` ` @Clara", "`@Clara` ```\n@Clara\n``` ` @clara-weiß"),
            (
                "a@Clara https://x.example/@Clara @Claras @Clara-W @",
                "a@Clara https://x.example/@Clara @Claras @Clara-W @",
            ),
        ] {
            assert_eq!(resolve(typed, true), sent);
        }
    }

    #[test]
    fn only_an_unambiguous_full_name_counts_while_members_are_unknown() {
        assert_eq!(resolve("@Clara Weiß @Clara @Bo Ek", false), "@clara-weiß @?Clara @?Bo Ek");
    }
}
