//! Translates the view's texts, if the front end has set a translator. Otherwise they are in English.

use std::cell::Cell;

use chatty_core::types::translatable::{Arg, Text, ToArg};

/// Like [`chatty_core::text!`], but returns a `String` in the user's language.
#[macro_export]
macro_rules! tr {
    ($($input:tt)+) => { chatty_core::call_with_text!($crate::translation::format, $($input)+) };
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

fn lookup(text: &Text) -> Option<String> {
    let (translator, id) = (TRANSLATOR.get()?, text.code()?);
    let args = text.args().iter().map(|(name, value)| match value {
        Arg::Text(nested) => (name.as_str(), Arg::String(translate(nested))),
        _ => (name.as_str(), value.clone()),
    });
    translator(id, &args.collect::<Vec<_>>())
}
