//! Validates and stores changes to a user's own full name, title, time zone and status.
//!
//! Each field is a register of its own. Its text is first reduced to a single line, and then
//! checked. Imports and single sign-on apply the same rules through [`imported_field`].
//!
//! A full name must not imitate what clients show beside it: a nickname, or a *tag* such as
//! "(bot)". Clear imitations are refused. Doubtful ones are stored, and [`resembles_label`] detects
//! them, so that clients can show the user's real nickname too.

use chatty_protocol::features::profiles::update::UpdateProfileFields;
pub use chatty_protocol::features::profiles::update::{
    NAME_CHARS_MAX, STATUS_CHARS_MAX, TITLE_CHARS_MAX, UpdateProfile,
};
use serde::{Deserialize, Serialize};

use super::UserStatus;
use crate::chat::access::Scope;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::TypedKey;
use crate::chat::state::profiles::{ProfileField, skeleton};
use crate::text;
use crate::types::annotation::check_emoji;
use crate::types::id::AccountId;
use crate::types::strings::invisible::is_invisible;
use crate::types::strings::name::{composed, fold};
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

const TIME_ZONE_BYTES_MAX: usize = 64;

/// The tags that clients show beside authors who are not users.
const TAGS: [&str; 2] = ["bot", "imported"];
/// The characters in which a name could enclose a fake tag or nickname.
const BRACKETS: [char; 8] = ['(', ')', '[', ']', '<', '>', '{', '}'];

/// Reduces a text to one line with single spaces, in Unicode NFC. It removes the invisible
/// characters that no script or emoji needs.
fn single_line(text: &str) -> String {
    // Whitespace separates the words. The others are the zero-width non-joiner, the zero-width
    // joiner and the variation selectors.
    let is_needed = |c: char| {
        c.is_whitespace()
            || matches!(c, '\u{200c}' | '\u{200d}' | '\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
    };
    let visible = text.replace(|c| is_invisible(c) && !is_needed(c), "");

    // A joiner or selector that stands alone is not needed either.
    let words = visible.split_whitespace().filter(|word| !word.chars().all(is_invisible));
    composed(&words.collect::<Vec<_>>().join(" "))
}

/// Whether a word looks like one of the [`TAGS`], even if it is spelled with lookalike letters.
fn is_tag(word: &str) -> bool {
    TAGS.map(skeleton).contains(&skeleton(word))
}

/// Whether a part of a full name could be mistaken for a tag or for someone's nickname. That is so
/// if the name has a bracket, as in "Ann (bob)", or ends with a tag, as in "Ann bot".
pub(super) fn resembles_label(name: &str) -> bool {
    let last_word = name.rsplit(' ').next();
    fold(name).contains(BRACKETS) || last_word.is_some_and(is_tag)
}

/// Whether a name has a tag directly after a bracket, as in "ann (bot)".
fn has_bracketed_tag(name: &str) -> bool {
    // The first part precedes all brackets.
    name.split(BRACKETS).skip(1).any(is_tag)
}

/// Checks a full name. An empty one is valid, and clears the field.
fn check_name(name: &str) -> Result<(), Text> {
    // Folding also turns variants, such as a full-width @, into the plain characters.
    let folded = fold(name);
    if name.chars().count() > NAME_CHARS_MAX {
        Err(text!(
            "profile-name-too-long",
            "a name can have up to {limit} characters",
            limit = NAME_CHARS_MAX
        ))
    } else if !name.is_empty() && !name.contains(char::is_alphanumeric) {
        Err(text!("profile-name-no-letter", "a name needs at least one letter or digit"))
    } else if folded.contains(['@', '~']) || has_bracketed_tag(&folded) {
        Err(text!("profile-name-reserved", "a name can't contain @, ~ or a tag such as (bot)"))
    } else {
        Ok(())
    }
}

fn check_title(title: &str) -> Result<(), Text> {
    if title.chars().count() <= TITLE_CHARS_MAX {
        return Ok(());
    }
    Err(text!(
        "profile-title-too-long",
        "a title can have up to {limit} characters",
        limit = TITLE_CHARS_MAX
    ))
}

/// Checks that a text has the form of an IANA time zone, but not that the zone exists.
fn check_time_zone(zone: &str) -> Result<(), Text> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "/_+-".contains(c);
    if zone.len() <= TIME_ZONE_BYTES_MAX && zone.chars().all(is_allowed) {
        return Ok(());
    }
    Err(text!("profile-time-zone-invalid", "use a time zone such as Europe/Berlin"))
}

fn check_status(status: &UserStatus) -> Result<(), Text> {
    if status.text.chars().count() > STATUS_CHARS_MAX {
        Err(text!(
            "profile-status-too-long",
            "a status can have up to {limit} characters",
            limit = STATUS_CHARS_MAX
        ))
    } else if !status.emoji.is_empty() && check_emoji(&status.emoji).is_err() {
        Err(text!("profile-status-emoji-invalid", "a status takes one standard emoji, such as 🌴"))
    } else {
        Ok(())
    }
}

/// Returns the stored form of a field that comes from an import or from a sign-on provider, or
/// `None` if a user couldn't have set this value.
pub(crate) fn imported_field(field: ProfileField, text: &str) -> Option<String> {
    let text = single_line(text);
    let checked = match field {
        ProfileField::Name => check_name(&text),
        ProfileField::Title => check_title(&text),
        ProfileField::TimeZone => check_time_zone(&text),
    };
    checked.is_ok().then_some(text)
}

/// Validates an update, and returns it in the form in which it is stored.
pub(crate) fn normalize(update: &UpdateProfile) -> Result<UpdateProfile, Text> {
    let name = update.name.as_deref().map(single_line);
    let title = update.title.as_deref().map(single_line);
    let time_zone = update.time_zone.as_deref().map(single_line);
    let status = update
        .status
        .clone()
        .map(|status| UserStatus::new(status.emoji, single_line(&status.text), status.expires_ms));

    if let Some(name) = &name {
        check_name(name)?;
    }
    if let Some(title) = &title {
        check_title(title)?;
    }
    if let Some(time_zone) = &time_zone {
        check_time_zone(time_zone)?;
    }
    if let Some(status) = &status {
        check_status(status)?;
    }

    Ok(UpdateProfileFields { name, title, time_zone, status }.build())
}

/// Writes one field of the requester's profile, if the request has a `value` for it. `register_of`
/// gives the field's register for an account.
fn write_field<T: Serialize + for<'a> Deserialize<'a> + Default + PartialEq>(
    context: &mut RequestContext<'_>,
    register_of: impl Fn(AccountId) -> TypedKey<T>,
    value: Option<T>,
) -> Result<(), Refusal> {
    let Some(value) = value else { return Ok(()) };
    let register = register_of(context.account());
    let is_unchanged = context.state().profile_value(context.account(), register_of) == value;
    let is_retry = context.applied_change().is_some();
    let is_already_written = is_retry && context.has_written(&register.raw());

    // Until this server has caught up with what the requester saw elsewhere, a value that looks
    // unchanged here may still be a change.
    if is_already_written || (is_unchanged && context.is_caught_up()) {
        return Ok(());
    }
    context.change(register, &value)
}

impl FeatureHandler for UpdateProfile {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT.and(Scope::ApiToken).and(Scope::Bot),
        Needs::Nothing,
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let update = normalize(self).map_err(|error| (ErrorReason::Invalid, error))?;

        let text_fields = [
            (ProfileField::Name, update.name),
            (ProfileField::Title, update.title),
            (ProfileField::TimeZone, update.time_zone),
        ];
        for (field, value) in text_fields {
            write_field(context, |account| registers::profile_text(account, field), value)?;
        }
        write_field(context, registers::status, update.status)?;
        context.done();
        Ok(())
    }

    /// Writes the fields that the first attempt did not, for example because its server crashed.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}
