//! Translates the texts of emails, and of the push notifications that are sent through ntfy.
//!
//! The translations are two of the web app's Fluent files, which are compiled into the server. A
//! language's *catalog* is those two files joined. Each entry has an ID and a *pattern*:
//!
//! ```text
//! mail-invitation-subject = { $inviter } invites you to { $chat }
//! ```
//!
//! This is not a full Fluent parser. An entry must be on one line, and the only syntax that its
//! pattern can use is an argument, written as `{ $name }`.

use chatty_core::types::translatable::Text;

/// Builds an array of `(language, catalog)` pairs from the files of the given languages.
macro_rules! catalogs {
    ($($language:literal),*) => {
        [$(($language, concat!(
            include_str!(concat!("../../../web/locales/", $language, "/mail.ftl")),
            include_str!(concat!("../../../web/locales/", $language, "/summary.ftl")),
        ))),*]
    };
}

/// Each language with its catalog. English comes first, because it is the fallback.
const CATALOGS: [(&str, &str); 5] = catalogs!("en", "de", "es", "fr", "ja");

/// The texts in one language.
#[derive(Clone, Copy)]
pub(crate) struct Texts {
    /// The language's code, such as `de`.
    pub(crate) language: &'static str,
    catalog: &'static str,
}

impl Texts {
    /// The texts for a language tag such as `de-CH`, of which only the `de` counts. A language
    /// without a catalog gets the English texts.
    pub(crate) fn of(tag: &str) -> Self {
        let wanted = tag.split('-').next();
        let found = CATALOGS.into_iter().find(|(language, _)| wanted == Some(language));
        let (language, catalog) = found.unwrap_or(CATALOGS[0]);
        Self { language, catalog }
    }

    /// Translates a [`Text`], whose code is the ID of its entry in the catalog. A text without a
    /// code is returned untranslated.
    pub(crate) fn translate(self, text: &Text) -> String {
        let Some(id) = text.code() else { return text.to_string() };

        // `get` takes string slices, so format the values first and then borrow them.
        let formatted_args: Vec<_> =
            text.args().iter().map(|(name, value)| (name, value.to_string())).collect();
        let args: Vec<_> =
            formatted_args.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();

        // An empty last argument, such as a file's caption, would leave a space at the end.
        self.get(id, &args).trim_end().to_owned()
    }

    /// Looks up the pattern with this ID, and fills in `args`, which are `(name, value)` pairs. If
    /// the catalog has no such entry, the result is the ID itself.
    pub(crate) fn get(self, id: &str, args: &[(&str, &str)]) -> String {
        let mut lines = self.catalog.lines();
        let found = lines.find_map(|line| line.strip_prefix(id)?.strip_prefix(" = "));
        let pattern = found.unwrap_or(id);

        // For example, `Open { $chat } now` splits into `Open ` and `chat } now`.
        pattern.split("{ $").map(|part| fill_argument(part, args)).collect()
    }
}

/// Replaces the `name }` at the start of `part` with that argument's value, or with nothing if
/// `args` lacks it. `part` comes from a pattern that was split at `{ $`. The first part has no
/// argument, and is returned unchanged.
fn fill_argument(part: &str, args: &[(&str, &str)]) -> String {
    let Some((name, rest)) = part.split_once(" }") else { return part.to_owned() };
    let argument = args.iter().find(|(arg_name, _)| *arg_name == name);
    let value = argument.map_or("", |&(_, value)| value);
    format!("{value}{rest}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_language_of_the_web_app_has_a_catalog() {
        let locales = concat!(env!("CARGO_MANIFEST_DIR"), "/../../web/locales");
        for entry in std::fs::read_dir(locales).unwrap() {
            let language = entry.unwrap().file_name().into_string().unwrap();
            assert_eq!(Texts::of(&format!("{language}-XX")).language, language);
        }
    }

    #[test]
    fn an_argument_is_not_expanded_again() {
        // There is no catalog for `tlh` (Klingon), so the text is in English.
        let text = Texts::of("tlh")
            .get("mail-invitation-subject", &[("inviter", "{ $chat }"), ("chat", "Crew")]);
        assert_eq!(text, "{ $chat } invites you to Crew");
    }
}
