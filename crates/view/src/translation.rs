//! Translates the view's texts into the user's language.
//!
//! Each translatable text has an ID (also called its *code*), an English template, and named
//! arguments. The front end sets a [`Translator`], which looks up the ID in the user's language. If
//! there is no translator, or it lacks the ID, the text stays in English.
//!
//! The view's own texts are written with [`tr!`](crate::tr). Those from the client and the servers,
//! such as the reason for a refusal, arrive in English. The client remembers the IDs of the recent
//! ones, so [`translate_reason`] can translate them afterwards.

use std::cell::Cell;

use chatty_protocol::client::{Client, ClientEvent, Failure, LostWhy};
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::translatable::{Arg, Text, ToArg};

/// Like [`chatty_protocol::text!`], but returns a `String` in the user's language.
#[macro_export]
macro_rules! tr {
    ($($input:tt)+) => { chatty_protocol::call_with_text!($crate::translation::format, $($input)+) };
}

/// A function that formats the text with this ID in the user's language, or returns `None` if it
/// has no such text. Nested texts are translated beforehand, so no argument is an [`Arg::Text`].
pub type Translator = fn(id: &str, args: &[(&str, Arg)]) -> Option<String>;

thread_local! {
    static TRANSLATOR: Cell<Option<Translator>> = const { Cell::new(None) };
}

/// Sets the translator for all views on this thread.
pub fn set_translator(translator: Translator) {
    TRANSLATOR.set(Some(translator));
}

/// Formats a value, such as a [`Text`] or a [`Failure`], in the user's language. A text without a
/// translation stays in English.
pub fn translate(value: &dyn ToArg) -> String {
    match value.to_arg() {
        Arg::Text(text) => ask_translator(&text).unwrap_or_else(|| text.into()),
        other => other.to_string(),
    }
}

/// The function behind [`tr!`](crate::tr).
#[doc(hidden)]
pub fn format(id: &str, template: &str, args: &[(&str, &dyn ToArg)]) -> String {
    translate(&Text::new(id, template, args))
}

/// Translates an English text from the client or a server into the user's language.
///
/// If the text has no translation, a user whose language isn't English gets the general sentence
/// for `fallback` instead. Without a `fallback`, the text stays in English.
pub fn translate_reason(client: &Client, english: &str, fallback: Option<ErrorReason>) -> String {
    if english.is_empty() || TRANSLATOR.get().is_none() {
        return english.to_owned();
    }

    if let Some(translated) = ask_translator(&client.text_of(english)) {
        return translated;
    }

    // Each `ErrorReason` has a general sentence, whose ID is "why-" and the reason's keyword.
    let general =
        fallback.and_then(|reason| instead_of_english(&format!("why-{}", reason.word()), &[]));
    general.unwrap_or_else(|| english.to_owned())
}

/// The general text with this ID, to show instead of a detailed text that exists only in English.
/// Returns `None` if the user's language is English, or if the ID has no translation.
pub(crate) fn instead_of_english(id: &str, args: &[(&str, &dyn ToArg)]) -> Option<String> {
    // The text is only looked up by its ID, so it needs no English template.
    let translated = ask_translator(&Text::new(id, "", args))?;

    // Each language translates "view-language" to its own language tag.
    let is_english = tr!("view-language", "en") == "en";
    if is_english { None } else { Some(translated) }
}

/// Translates the reason in a failure. `cause` is the detailed [`ErrorReason`], if the caller knows
/// it. It selects the general sentence for a reason that has no translation.
pub fn translate_failure(
    client: &Client,
    mut failure: Failure,
    cause: Option<ErrorReason>,
) -> Failure {
    if let Failure::Refused(code, reason) | Failure::Unsure(code, reason) = &mut failure {
        let fallback = cause.unwrap_or(ErrorReason::from(*code));
        *reason = translate_reason(client, reason, Some(fallback));
    }
    failure
}

/// A copy of an event with its reasons in the user's language.
pub(crate) fn translate_event(client: &Client, event: &ClientEvent) -> ClientEvent {
    let mut event = event.clone();
    match &mut event {
        ClientEvent::Failed { ticket, failure } => {
            let cause = client.refusals().why(*ticket, failure);
            *failure = translate_failure(client, failure.clone(), cause);
        }
        ClientEvent::Ended(Some(failure)) => {
            *failure = translate_failure(client, failure.clone(), None)
        }
        ClientEvent::Notice(text) => {
            *text = translate_reason(client, text, Some(ErrorReason::Other))
        }
        ClientEvent::Lost { why, .. }
        | ClientEvent::Unreachable { why, .. }
        | ClientEvent::Held { why, .. } => {
            // Only this variant has a reason from the server.
            if let LostWhy::Unable(code, reason) = why {
                *reason = translate_reason(client, reason, Some(ErrorReason::from(*code)));
            }
        }
        _ => {}
    }
    event
}

/// The translation of a text. Returns `None` if no translator is set, if the text has no ID, or if
/// the translator lacks that ID.
fn ask_translator(text: &Text) -> Option<String> {
    let translator = TRANSLATOR.get()?;
    let id = text.code()?;

    // An argument can be a translatable text itself, which the translator can't handle.
    let args = text.args().iter().map(|(name, value)| match value {
        Arg::Text(nested) => (name.as_str(), Arg::String(translate(nested))),
        _ => (name.as_str(), value.clone()),
    });
    translator(id, &args.collect::<Vec<_>>())
}
