//! Colours, and what stands for them where there are none.
//!
//! On dark ground they are the terminal's own sixteen, so its palette rules. Quiet is `dim` and no grey: in some
//! palettes the grey is the background. Names have eight colours, none of them warm, for warm is what calls me. Without
//! colours, what has news or calls is bold, where I am is reversed, and every sign stays as it is.

use ratatui::style::{Color, Modifier, Style};

use super::ground::Ground;

/// How things look.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Theme {
    /// The colours of names; none: they have none.
    pub names: &'static [Color],
    /// What is there to be found, not to be read at once.
    pub soft: Style,
    /// Where I am.
    pub accent: Style,
    /// What has news.
    pub news: Style,
    /// What calls me.
    pub call: Style,
    /// What is in front, in a list.
    pub front: Style,
    /// An address. Always underlined: `draw/sheet.rs` relies on that.
    pub link: Style,
    /// Whether the terminal is told where links lead.
    pub links: Links,
}

/// Whether the terminal is told where links lead (OSC 8), so that it opens them whole however they are broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Links {
    /// It is. Who does not know this passes over it.
    Told,
    /// It is not: it would write it on the screen.
    Plain,
}

/// Names on dark ground. The terminal's own text colour is the last, for that can always be read.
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

/// Names on light ground: green, teal, blue, purple, magenta, violet and grey of the 256 colours, which are the same
/// everywhere. Of the sixteen, most terminals show green and cyan too pale to be read there.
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
    /// For dark ground.
    pub const DARK: Self = Self::coloured(&ON_DARK, Color::Cyan, Color::LightRed);
    /// For light ground.
    pub const LIGHT: Self = Self::coloured(&ON_LIGHT, Color::Indexed(25), Color::Indexed(124));
    /// Without colours.
    pub const PLAIN: Self = Self {
        names: &[],
        soft: SOFT,
        accent: BOLD,
        news: BOLD,
        call: BOLD,
        front: Style::new().add_modifier(Modifier::REVERSED),
        link: Style::new().add_modifier(Modifier::UNDERLINED),
        links: Links::Told,
    };

    const fn coloured(names: &'static [Color], accent: Color, call: Color) -> Self {
        Self {
            names,
            soft: SOFT,
            accent: Style::new().fg(accent),
            news: BOLD,
            call: BOLD.fg(call),
            front: BOLD.fg(accent),
            link: Style::new().fg(accent).add_modifier(Modifier::UNDERLINED),
            links: Links::Told,
        }
    }

    /// By what the environment says: `NO_COLOR` (<https://no-color.org>), `COLORFGBG`, which many terminals
    /// set to the colours of text and ground, and `TERM`.
    pub fn told(variable: impl Fn(&str) -> Option<String>) -> Self {
        let is_plain = variable("NO_COLOR").is_some_and(|value| !value.is_empty());
        let ground: Option<u8> =
            variable("COLORFGBG").and_then(|both| both.rsplit(';').next()?.parse().ok());
        let mut theme = match ground {
            _ if is_plain => Self::PLAIN,
            Some(7 | 9..=15) => Self::LIGHT,
            _ => Self::DARK,
        };
        let term = variable("TERM").unwrap_or_default();
        if ["linux", "dumb", "eterm"].iter().any(|old| term.starts_with(old)) {
            theme.links = Links::Plain;
        }
        theme
    }

    /// The same on the ground that the terminal has. Without colours it looks the same on both.
    pub fn on(self, ground: Ground) -> Self {
        let theme = match ground {
            _ if self.names.is_empty() => self,
            Ground::Dark => Self::DARK,
            Ground::Light => Self::LIGHT,
        };
        Self { links: self.links, ..theme }
    }

    /// A name, in the colour that it has in every session.
    pub fn name(&self, nick: &str) -> Style {
        let [first, ..] = sum(&nick.to_lowercase()).to_be_bytes();
        let colour = self.names.get(usize::from(first) % self.names.len().max(1));
        colour.map_or(Style::new(), |colour| Style::new().fg(*colour))
    }

    /// The same where he speaks.
    pub fn speaker(&self, nick: &str) -> Style {
        self.name(nick).patch(BOLD)
    }
}

/// A number that stands for a text in every session (FNV-1a).
pub fn sum(text: &str) -> u32 {
    let add = |sum: u32, byte: u8| (sum ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    text.bytes().fold(0x811c_9dc5, add)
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
    fn the_environment_tells_ground_colours_and_links() {
        let told = |set: &[(&str, &str)]| {
            let value = |name: &str| set.iter().find(|(known, _)| *known == name);
            Theme::told(|name| value(name).map(|(_, value)| (*value).to_owned()))
        };
        assert_eq!(told(&[]), Theme::DARK);
        assert_eq!(told(&[("COLORFGBG", "0;default;15")]), Theme::LIGHT);
        assert_eq!(told(&[("COLORFGBG", "15;0"), ("NO_COLOR", "")]), Theme::DARK);
        assert_eq!(told(&[("COLORFGBG", "0;15"), ("NO_COLOR", "1")]), Theme::PLAIN);
        assert_eq!(told(&[("TERM", "linux")]), Theme { links: Links::Plain, ..Theme::DARK });
    }

    #[test]
    fn what_the_terminal_tells_of_its_ground_counts_and_no_colours_stay_none() {
        let old = |theme| Theme { links: Links::Plain, ..theme };
        assert_eq!(old(Theme::DARK).on(Ground::Light), old(Theme::LIGHT));
        assert_eq!(Theme::LIGHT.on(Ground::Dark), Theme::DARK);
        assert_eq!(Theme::PLAIN.on(Ground::Light), Theme::PLAIN);
    }

    /// The light of one of the 216 colours, by which contrast is measured (WCAG 2).
    fn light(colour: u8) -> f64 {
        let steps = [0.0, 95.0, 135.0, 175.0, 215.0, 255.0f64];
        let share = |nth: u8| ((steps[usize::from(nth % 6)] / 255.0 + 0.055) / 1.055).powf(2.4);
        let nth = colour - 16;
        0.2126 * share(nth / 36) + 0.7152 * share(nth / 6) + 0.0722 * share(nth)
    }

    #[test]
    fn names_and_calls_can_be_read_on_light_ground() {
        let Theme { names, accent, call, .. } = Theme::LIGHT;
        for colour in names.iter().copied().chain(accent.fg).chain(call.fg) {
            if let Color::Indexed(colour @ 16..=231) = colour {
                assert!(1.05 / (light(colour) + 0.05) > 4.5, "{colour}");
            }
        }
    }
}
