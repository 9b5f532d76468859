//! The texts of emails and of ntfy's notifications, from the web app's translations. They can use only arguments, and no other syntax of Fluent.

use chatty_core::types::translatable::Text;

macro_rules! catalogs {
    ($($language:literal),*) => {
        [$(($language, concat!(
            include_str!(concat!("../../../web/locales/", $language, "/mail.ftl")),
            include_str!(concat!("../../../web/locales/", $language, "/summary.ftl")),
        ))),*]
    };
}
const CATALOGS: [(&str, &str); 5] = catalogs!("en", "de", "es", "fr", "ja");

#[derive(Clone, Copy)]
pub(crate) struct Texts {
    pub(crate) language: &'static str,
    catalog: &'static str,
}

impl Texts {
    /// The texts for a tag such as `de-CH`, or else the English ones.
    pub(crate) fn of(tag: &str) -> Self {
        let found =
            CATALOGS.into_iter().find(|(language, _)| tag.split('-').next() == Some(language));
        let (language, catalog) = found.unwrap_or(CATALOGS[0]);
        Self { language, catalog }
    }

    pub(crate) fn translate(self, text: &Text) -> String {
        let Some(code) = text.code() else { return text.to_string() };
        let values: Vec<_> =
            text.args().iter().map(|(name, value)| (name, value.to_string())).collect();
        let args: Vec<_> =
            values.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        self.get(code, &args).trim_end().to_owned()
    }

    pub(crate) fn get(self, id: &str, args: &[(&str, &str)]) -> String {
        let mut lines = self.catalog.lines();
        let pattern =
            lines.find_map(|line| line.strip_prefix(id)?.strip_prefix(" = ")).unwrap_or(id);
        let fill = |part: &str| match part.split_once(" }") {
            Some((name, rest)) => {
                let value = args.iter().find(|(known, _)| *known == name).map_or("", |arg| arg.1);
                format!("{value}{rest}")
            }
            None => part.to_owned(),
        };
        pattern.split("{ $").map(fill).collect()
    }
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
