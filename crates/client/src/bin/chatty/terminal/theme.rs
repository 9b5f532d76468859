//! Colours, and their substitutes when colours are off.
//!
//! On a dark background, the terminal's own sixteen colours are used, so its palette applies.
//! Secondary text is `dim` rather than grey, because grey is the background in some palettes. Names
//! have eight colours, none of them warm, since warm colours mean a mention. Without colours,
//! unread items and mentions are bold, the active item is reversed, and all symbols stay the same.

use ratatui::style::{Color, Modifier, Style};

use super::platform::background::Background;

/// The styles of the interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Theme {
    /// The colours for names. Empty if names are not coloured.
    pub names: &'static [Color],
    /// Secondary information.
    pub dim: Style,
    /// The accent, which marks the user's current location.
    pub accent: Style,
    /// Anything with unread messages.
    pub unread: Style,
    /// Mentions and warnings.
    pub alert: Style,
    /// The active item in a list.
    pub selected: Style,
    /// A link. It must be underlined: `draw/canvas.rs` relies on that.
    pub link: Style,
    /// Whether hyperlinks are emitted.
    pub links: HyperlinkMode,
}

/// Whether links are emitted as OSC 8 hyperlinks, so that the terminal opens the whole URL even if
/// it is wrapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HyperlinkMode {
    /// Links are hyperlinks. Terminals without support ignore them.
    Osc8,
    /// Links are plain text, because the terminal would print the sequence.
    Plain,
}

/// Name colours on a dark background. The last is the terminal's default, which is always readable.
const ON_DARK: [Color; 8] = [
    Color::Green,
    Color::Cyan,
    Color::Magenta,
    Color::LightBlue,
    Color::LightGreen,
    Color::LightCyan,
    Color::LightMagenta,
    Color::Reset,
];

/// Name colours on a light background: green, teal, blue, purple, magenta, violet and grey from the
/// 256-colour palette, which is the same everywhere. In the sixteen-colour palette, green and cyan
/// are usually too pale.
const ON_LIGHT: [Color; 8] = [
    Color::Indexed(22),
    Color::Indexed(23),
    Color::Indexed(25),
    Color::Indexed(55),
    Color::Indexed(90),
    Color::Indexed(61),
    Color::Indexed(240),
    Color::Reset,
];

const SOFT: Style = Style::new().add_modifier(Modifier::DIM);
const BOLD: Style = Style::new().add_modifier(Modifier::BOLD);

impl Theme {
    /// For a dark background.
    pub const DARK: Self = Self::coloured(&ON_DARK, Color::Cyan, Color::LightRed);
    /// For a light background.
    pub const LIGHT: Self = Self::coloured(&ON_LIGHT, Color::Indexed(25), Color::Indexed(124));
    /// Without colours.
    pub const PLAIN: Self = Self {
        names: &[],
        dim: SOFT,
        accent: BOLD,
        unread: BOLD,
        alert: BOLD,
        selected: Style::new().add_modifier(Modifier::REVERSED),
        link: Style::new().add_modifier(Modifier::UNDERLINED),
        links: HyperlinkMode::Osc8,
    };

    const fn coloured(names: &'static [Color], accent: Color, mention: Color) -> Self {
        Self {
            names,
            dim: SOFT,
            accent: Style::new().fg(accent),
            unread: BOLD,
            alert: BOLD.fg(mention),
            selected: BOLD.fg(accent),
            link: Style::new().fg(accent).add_modifier(Modifier::UNDERLINED),
            links: HyperlinkMode::Osc8,
        }
    }

    /// Chooses the theme from `NO_COLOR` (<https://no-color.org>), `TERM`, and `COLORFGBG`, which
    /// many terminals set to their text and background colours.
    pub fn from_env(variable: impl Fn(&str) -> Option<String>) -> Self {
        let is_plain = variable("NO_COLOR").is_some_and(|value| !value.is_empty());
        let background: Option<u8> =
            variable("COLORFGBG").and_then(|both| both.rsplit(';').next()?.parse().ok());
        let mut theme = match background {
            _ if is_plain => Self::PLAIN,
            // Of the sixteen colours, 7 is light grey and 9 to 15 are the bright ones.
            Some(7 | 9..=15) => Self::LIGHT,
            _ => Self::DARK,
        };

        let term = variable("TERM").unwrap_or_default();
        if ["linux", "dumb", "eterm"].iter().any(|old| term.starts_with(old)) {
            theme.links = HyperlinkMode::Plain;
        }
        theme
    }

    /// Adapts the theme to the terminal's background. The colourless theme suits both.
    pub fn with_background(self, background: Background) -> Self {
        let theme = match background {
            _ if self.names.is_empty() => self,
            Background::Dark => Self::DARK,
            Background::Light => Self::LIGHT,
        };
        Self { links: self.links, ..theme }
    }

    /// The style of a name, whose colour is the same in every session.
    pub fn name(&self, nick: &str) -> Style {
        if self.names.is_empty() {
            return Style::new();
        }
        let [first_byte, ..] = stable_hash(&nick.to_lowercase()).to_be_bytes();
        Style::new().fg(self.names[usize::from(first_byte) % self.names.len()])
    }

    /// The style of a name as a message's author.
    pub fn author(&self, nick: &str) -> Style {
        self.name(nick).patch(BOLD)
    }
}

/// A hash that is the same in every session (FNV-1a).
pub fn stable_hash(text: &str) -> u32 {
    const OFFSET_BASIS: u32 = 0x811c_9dc5;
    const PRIME: u32 = 0x0100_0193;
    text.bytes().fold(OFFSET_BASIS, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(PRIME))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_one_colour_and_all_colours_are_used() {
        assert_eq!(Theme::DARK.name("Cook"), Theme::DARK.name("cook"));
        let colours = |theme: Theme| {
            let colours = (0..200).map(|n| theme.name(&format!("guest{n}")).fg);
            colours.collect::<std::collections::HashSet<_>>().len()
        };
        assert_eq!([Theme::DARK, Theme::LIGHT, Theme::PLAIN].map(colours), [8, 8, 1]);
    }

    #[test]
    fn environment_selects_background_colours_and_links() {
        let detect = |set: &[(&str, &str)]| {
            let value = |name: &str| set.iter().find(|(known, _)| *known == name);
            Theme::from_env(|name| value(name).map(|(_, value)| (*value).to_owned()))
        };
        assert_eq!(detect(&[]), Theme::DARK);
        assert_eq!(detect(&[("COLORFGBG", "0;default;15")]), Theme::LIGHT);
        assert_eq!(detect(&[("COLORFGBG", "15;0"), ("NO_COLOR", "")]), Theme::DARK);
        assert_eq!(detect(&[("COLORFGBG", "0;15"), ("NO_COLOR", "1")]), Theme::PLAIN);
        assert_eq!(
            detect(&[("TERM", "linux")]),
            Theme { links: HyperlinkMode::Plain, ..Theme::DARK }
        );
    }

    #[test]
    fn reported_background_overrides_theme_unless_colourless() {
        let old = |theme| Theme { links: HyperlinkMode::Plain, ..theme };
        assert_eq!(old(Theme::DARK).with_background(Background::Light), old(Theme::LIGHT));
        assert_eq!(Theme::LIGHT.with_background(Background::Dark), Theme::DARK);
        assert_eq!(Theme::PLAIN.with_background(Background::Light), Theme::PLAIN);
    }

    /// The relative luminance (WCAG 2) of one of the 216 palette colours.
    fn luminance(colour: u8) -> f64 {
        let steps = [0.0, 95.0, 135.0, 175.0, 215.0, 255.0f64];
        let share = |nth: u8| ((steps[usize::from(nth % 6)] / 255.0 + 0.055) / 1.055).powf(2.4);
        let nth = colour - 16;
        0.2126 * share(nth / 36) + 0.7152 * share(nth / 6) + 0.0722 * share(nth)
    }

    #[test]
    fn names_and_alerts_have_contrast_on_light_background() {
        let Theme { names, accent, alert, .. } = Theme::LIGHT;
        for colour in names.iter().copied().chain(accent.fg).chain(alert.fg) {
            if let Color::Indexed(colour @ 16..=231) = colour {
                assert!(1.05 / (luminance(colour) + 0.05) > 4.5, "{colour}");
            }
        }
    }
}
