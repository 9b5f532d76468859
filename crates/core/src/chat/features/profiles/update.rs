//! Validates and stores changes to a user's own name, title, time zone and status.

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

/// The tags that front ends show beside authors who are not users.
const TAGS: [&str; 2] = ["bot", "imported"];
const BRACKETS: [char; 8] = ['(', ')', '[', ']', '<', '>', '{', '}'];

/// A text as one line with single spaces, and without the invisible characters that no script or
/// emoji needs.
fn single_line(text: &str) -> String {
    // Besides whitespace, these are the zero-width non-joiner and joiner, and variation selectors.
    let is_needed = |c: char| {
        c.is_whitespace()
            || matches!(c, '\u{200c}' | '\u{200d}' | '\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
    };
    let visible = text.replace(|c| is_invisible(c) && !is_needed(c), "");
    let words = visible.split_whitespace().filter(|word| !word.chars().all(is_invisible));
    composed(&words.collect::<Vec<_>>().join(" "))
}

/// Whether a word looks like one of the [`TAGS`], even if it is spelled with lookalike letters.
fn is_tag(word: &str) -> bool {
    TAGS.map(skeleton).contains(&skeleton(word))
}

/// Whether a part of a name could be read as a tag or as someone's nickname.
pub(super) fn resembles_label(name: &str) -> bool {
    fold(name).contains(BRACKETS) || name.rsplit(' ').next().is_some_and(is_tag)
}

fn check_name(name: &str) -> Result<(), Text> {
    let folded = fold(name);
    if name.chars().count() > NAME_CHARS_MAX {
        Err(text!(
            "profile-name-too-long",
            "a name can have up to {limit} characters",
            limit = NAME_CHARS_MAX
        ))
    } else if !name.is_empty() && !name.contains(char::is_alphanumeric) {
        Err(text!("profile-name-no-letter", "a name needs at least one letter or digit"))
    } else if folded.contains(['@', '~']) || folded.split(BRACKETS).skip(1).any(is_tag) {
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

/// Normalises an imported profile field. Returns `None` if a user couldn't have set this value.
pub(crate) fn imported_field(field: ProfileField, text: &str) -> Option<String> {
    let text = single_line(text);
    let checked = match field {
        ProfileField::Name => check_name(&text),
        ProfileField::Title => check_title(&text),
        ProfileField::TimeZone => check_time_zone(&text),
    };
    checked.ok().map(|()| text)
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

/// Writes a field, unless that changes nothing or an earlier attempt of this request has done it.
fn write_field<T: Serialize + for<'a> Deserialize<'a> + Default + PartialEq>(
    context: &mut RequestContext<'_>,
    field: impl Fn(AccountId) -> TypedKey<T>,
    value: Option<T>,
) -> Result<(), Refusal> {
    let Some(value) = value else { return Ok(()) };
    let register = field(context.account());
    let is_current = context.state().profile_value(context.account(), field) == value;
    let is_written = context.applied_change().is_some() && context.has_written(&register.raw());
    if is_written || (is_current && context.is_caught_up()) {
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
        let text = |field| move |user| registers::profile_text(user, field);
        write_field(context, text(ProfileField::Name), update.name)?;
        write_field(context, text(ProfileField::Title), update.title)?;
        write_field(context, text(ProfileField::TimeZone), update.time_zone)?;
        write_field(context, registers::status, update.status)?;
        context.done();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}
