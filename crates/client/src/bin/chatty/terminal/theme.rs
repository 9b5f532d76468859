//! The colours and text styles of the terminal interface. Widgets choose a style from a [`Theme`]
//! by its purpose, such as `alert`. The environment decides the theme at startup, and the terminal
//! may correct that later by reporting its background. There are three themes:
//!
//! - The dark theme uses the terminal's sixteen standard colours, so the user's palette applies.
//! - The light theme uses fixed colours that are dark enough to read on white.
//! - The plain theme has no colours. Unread items and mentions are bold, and the selected item is
//!   in reverse video.
//!
//! In both coloured themes, a hash gives each nickname one of eight colours. None of them is red or
//! yellow, because warm colours mean a mention.

use ratatui::style::{Color, Modifier, Style};

use super::platform::background::Background;

/// The styles of the interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Theme {
    /// The colours for nicknames. Empty only in the plain theme.
    pub names: &'static [Color],
    /// Secondary information. It is dimmed rather than grey, because grey is the background in some
    /// palettes.
    pub dim: Style,
    /// What should catch the eye, such as the user's current location and things to click.
    pub accent: Style,
    /// Anything with unread messages. Titles use this style too, because it is simply bold.
    pub unread: Style,
    /// Mentions and warnings.
    pub alert: Style,
    /// The selected item in a list, such as the active conversation.
    pub selected: Style,
    /// A link. It must be underlined, so that ratatui notices when plain text with the same
    /// characters replaces a hyperlink (see `draw/canvas.rs`).
    pub link: Style,
    /// Whether hyperlinks are emitted.
    pub links: HyperlinkMode,
}

/// Whether links are marked with the hyperlink escape sequence (OSC 8), which lets the terminal
/// open the whole URL even if it is wrapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HyperlinkMode {
    /// Links are hyperlinks. Terminals without support ignore them.
    Osc8,
    /// Links are plain text, because the terminal would print the sequence.
    Plain,
}

/// Name colours on a dark background. The last is the terminal's default, which is always readable.
const NAMES_ON_DARK: [Color; 8] = [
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
const NAMES_ON_LIGHT: [Color; 8] = [
    Color::Indexed(22),
    Color::Indexed(23),
    Color::Indexed(25),
    Color::Indexed(55),
    Color::Indexed(90),
    Color::Indexed(61),
    Color::Indexed(240),
    Color::Reset,
];

/// How `TERM` starts in terminals that would print a hyperlink's escape sequence as text.
const TERMS_WITHOUT_HYPERLINKS: [&str; 3] = ["linux", "dumb", "eterm"];

const DIM: Style = Style::new().add_modifier(Modifier::DIM);
const BOLD: Style = Style::new().add_modifier(Modifier::BOLD);

impl Theme {
    /// For a dark background.
    pub const DARK: Self = Self::coloured(&NAMES_ON_DARK, Color::Cyan, Color::LightRed);
    /// For a light background.
    pub const LIGHT: Self =
        Self::coloured(&NAMES_ON_LIGHT, Color::Indexed(25), Color::Indexed(124));
    /// Without colours.
    pub const PLAIN: Self = Self {
        names: &[],
        dim: DIM,
        accent: BOLD,
        unread: BOLD,
        alert: BOLD,
        selected: Style::new().add_modifier(Modifier::REVERSED),
        link: Style::new().add_modifier(Modifier::UNDERLINED),
        links: HyperlinkMode::Osc8,
    };

    const fn coloured(names: &'static [Color], accent: Color, alert: Color) -> Self {
        Self {
            names,
            dim: DIM,
            accent: Style::new().fg(accent),
            unread: BOLD,
            alert: BOLD.fg(alert),
            selected: BOLD.fg(accent),
            link: Style::new().fg(accent).add_modifier(Modifier::UNDERLINED),
            links: HyperlinkMode::Osc8,
        }
    }

    /// Chooses the theme from the environment, which `variable` reads. It looks at `NO_COLOR`
    /// (<https://no-color.org>), `COLORFGBG` and `TERM`.
    pub fn from_env(variable: impl Fn(&str) -> Option<String>) -> Self {
        let is_plain = variable("NO_COLOR").is_some_and(|value| !value.is_empty());

        // Many terminals set this to the numbers of their text and background colours, as in
        // `0;15`. Of the sixteen colours, 7 is light grey and 9 to 15 are the bright ones.
        let background: Option<u8> =
            variable("COLORFGBG").and_then(|colours| colours.rsplit(';').next()?.parse().ok());
        let is_light = matches!(background, Some(7 | 9..=15));

        let mut theme = if is_plain {
            Self::PLAIN
        } else if is_light {
            Self::LIGHT
        } else {
            Self::DARK
        };

        let term = variable("TERM").unwrap_or_default();
        if TERMS_WITHOUT_HYPERLINKS.iter().any(|prefix| term.starts_with(prefix)) {
            theme.links = HyperlinkMode::Plain;
        }
        theme
    }

    /// The theme for this background, with the same hyperlink mode. The plain theme stays, because
    /// it suits any background.
    pub fn with_background(self, background: Background) -> Self {
        let is_plain = self.names.is_empty();
        if is_plain {
            return self;
        }

        let theme = match background {
            Background::Dark => Self::DARK,
            Background::Light => Self::LIGHT,
        };
        Self { links: self.links, ..theme }
    }

    /// The style of a nickname, whose colour is the same in every session.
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
        let colour_count = |theme: Theme| {
            let colours = (0..200).map(|n| theme.name(&format!("guest{n}")).fg);
            colours.collect::<std::collections::HashSet<_>>().len()
        };
        assert_eq!([Theme::DARK, Theme::LIGHT, Theme::PLAIN].map(colour_count), [8, 8, 1]);
    }

    #[test]
    fn environment_selects_background_colours_and_links() {
        let detect = |variables: &[(&str, &str)]| {
            let find = |name: &str| variables.iter().find(|(known, _)| *known == name);
            Theme::from_env(|name| find(name).map(|(_, value)| (*value).to_owned()))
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
        let without_links = |theme| Theme { links: HyperlinkMode::Plain, ..theme };
        assert_eq!(
            without_links(Theme::DARK).with_background(Background::Light),
            without_links(Theme::LIGHT)
        );
        assert_eq!(Theme::LIGHT.with_background(Background::Dark), Theme::DARK);
        assert_eq!(Theme::PLAIN.with_background(Background::Light), Theme::PLAIN);
    }

    /// The relative luminance (WCAG 2) of one of the palette's colours 16 to 231. Counted from 16,
    /// a colour's three digits in base 6 are its levels of red, green and blue.
    fn luminance(colour: u8) -> f64 {
        let levels = [0.0, 95.0, 135.0, 175.0, 215.0, 255.0f64];
        // Converts a level from sRGB to linear light.
        let linear = |level: u8| ((levels[usize::from(level)] / 255.0 + 0.055) / 1.055).powf(2.4);

        let index = colour - 16;
        let red = linear(index / 36);
        let green = linear(index / 6 % 6);
        let blue = linear(index % 6);
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }

    #[test]
    fn names_and_alerts_have_contrast_on_light_background() {
        let Theme { names, accent, alert, .. } = Theme::LIGHT;
        for colour in names.iter().copied().chain(accent.fg).chain(alert.fg) {
            if let Color::Indexed(colour @ 16..=231) = colour {
                // WCAG 2 asks for a contrast ratio of 4.5.
                let contrast_with_white = 1.05 / (luminance(colour) + 0.05);
                assert!(contrast_with_white > 4.5, "{colour}");
            }
        }
    }
}
