//! Translates the texts of emails and of ntfy notifications, with the web app's Fluent catalogs.
//!
//! This is not a full Fluent parser. A text must be on one line, and the only syntax that it can
//! use is an argument, written as `{ $name }`.

use chatty_core::types::translatable::Text;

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
    pub(crate) language: &'static str,
    catalog: &'static str,
}

impl Texts {
    /// The texts for a tag such as `de-CH`, or else the English ones.
    pub(crate) fn of(tag: &str) -> Self {
        let wanted = tag.split('-').next();
        let found = CATALOGS.into_iter().find(|(language, _)| wanted == Some(language));
        let (language, catalog) = found.unwrap_or(CATALOGS[0]);
        Self { language, catalog }
    }

    /// Translates a text that has a code. Any other text is returned as it is.
    pub(crate) fn translate(self, text: &Text) -> String {
        let Some(code) = text.code() else { return text.to_string() };
        let values: Vec<_> =
            text.args().iter().map(|(name, value)| (name, value.to_string())).collect();
        let args: Vec<_> =
            values.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        self.get(code, &args).trim_end().to_owned()
    }

    /// The text with this ID, with its arguments filled in. An unknown ID stands in for its text.
    pub(crate) fn get(self, id: &str, args: &[(&str, &str)]) -> String {
        let mut lines = self.catalog.lines();
        let pattern =
            lines.find_map(|line| line.strip_prefix(id)?.strip_prefix(" = ")).unwrap_or(id);
        pattern.split("{ $").map(|part| fill_argument(part, args)).collect()
    }
}

/// Fills in one part of a pattern that was split at `{ $`. Such a part starts with `name }`, unless
/// it is the text before the first argument.
fn fill_argument(part: &str, args: &[(&str, &str)]) -> String {
    let Some((name, rest)) = part.split_once(" }") else { return part.to_owned() };
    let argument = args.iter().find(|(known, _)| *known == name);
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
        let text = Texts::of("tlh")
            .get("mail-invitation-subject", &[("inviter", "{ $chat }"), ("chat", "Crew")]);
        assert_eq!(text, "{ $chat } invites you to Crew");
    }
}
