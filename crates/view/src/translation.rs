//! Translates the view's texts, if the front end has set a translator. Otherwise they are in English.

use std::cell::Cell;

use chatty_protocol::client::{Client, ClientEvent, Failure, LostWhy};
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::translatable::{Arg, Text, ToArg};

/// Like [`chatty_protocol::text!`], but returns a `String` in the user's language.
#[macro_export]
macro_rules! tr {
    ($($input:tt)+) => { chatty_protocol::call_with_text!($crate::translation::format, $($input)+) };
}

/// Formats the message with an ID, or returns `None` if it has no such message. No argument is an [`Arg::Text`].
pub type Translator = fn(id: &str, args: &[(&str, Arg)]) -> Option<String>;

thread_local! {
    static TRANSLATOR: Cell<Option<Translator>> = const { Cell::new(None) };
}

/// Sets the translator for all views on this thread.
pub fn set_translator(translator: Translator) {
    TRANSLATOR.set(Some(translator));
}

/// A [`Text`] or a failure in the user's language.
pub fn translate(value: &dyn ToArg) -> String {
    match value.to_arg() {
        Arg::Text(text) => lookup(&text).unwrap_or_else(|| text.into()),
        other => other.to_string(),
    }
}

/// The function behind [`tr!`](crate::tr).
#[doc(hidden)]
pub fn format(id: &str, template: &str, args: &[(&str, &dyn ToArg)]) -> String {
    translate(&Text::new(id, template, args))
}

/// An English text from the client or a server, in the user's language. If it has no known code, a user of another
/// language gets the general sentence for `fallback` instead.
pub fn translate_reason(client: &Client, english: &str, fallback: Option<ErrorReason>) -> String {
    if english.is_empty() || TRANSLATOR.get().is_none() {
        return english.to_owned();
    }
    lookup(&client.text_of(english))
        .or_else(|| instead_of_english(&format!("why-{}", fallback?.word()), &[]))
        .unwrap_or_else(|| english.to_owned())
}

/// A general message that replaces more detailed English, unless that is the user's language.
pub(crate) fn instead_of_english(id: &str, args: &[(&str, &dyn ToArg)]) -> Option<String> {
    lookup(&Text::new(id, "", args)).filter(|_| tr!("view-language", "en") != "en")
}

/// Translates the reason in a failure, given its detailed [`ErrorReason`] if that is known.
pub fn translate_failure(
    client: &Client,
    mut failure: Failure,
    cause: Option<ErrorReason>,
) -> Failure {
    if let Failure::Refused(code, reason) | Failure::Unsure(code, reason) = &mut failure {
        *reason = translate_reason(client, reason, cause.or(Some(ErrorReason::from(*code))));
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
        ClientEvent::Lost { why: cause, .. }
        | ClientEvent::Unreachable { why: cause, .. }
        | ClientEvent::Held { why: cause, .. } => {
            if let LostWhy::Unable(code, reason) = cause {
                *reason = translate_reason(client, reason, Some(ErrorReason::from(*code)));
            }
        }
        _ => {}
    }
    event
}

fn lookup(text: &Text) -> Option<String> {
    let translator = TRANSLATOR.get()?;
    let id = text.code()?;
    let args = text.args().iter().map(|(name, value)| match value {
        Arg::Text(nested) => (name.as_str(), Arg::String(translate(nested))),
        _ => (name.as_str(), value.clone()),
    });
    translator(id, &args.collect::<Vec<_>>())
}
