//! Detects whether the terminal's background is dark or light, so that the theme can match it. Few
//! terminals put that in the environment, but most respond to [`QUERY`], for example with:
//!
//! ```text
//! ESC ]11;rgb:1e1e/1e1e/2e2e ESC \
//! ```
//!
//! crossterm doesn't know this response, and reports each of its characters as a key press. On a
//! slow connection they can arrive long after the query. So all input passes through a
//! [`ResponseFilter`], which holds keys back for as long as they look like a response.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

/// Queries the background colour (OSC 11). Terminals that don't support it ignore it.
pub const QUERY: &str = "\x1b]11;?\x1b\\";
/// The start of a response, after its escape. Nobody types this after Alt-].
const RESPONSE_PREFIX: &str = "]11;";
/// The maximum length of a response.
const RESPONSE_BYTES_MAX: usize = 40;
/// The brightness of white. Brightness is measured in thousandths.
const FULL_BRIGHTNESS: u32 = 1000;

/// The brightness of the terminal's background.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Background {
    /// Light text is readable.
    Dark,
    /// Dark text is readable.
    Light,
}

/// The output of the filter.
#[derive(Clone, Debug, PartialEq)]
pub enum FilteredInput {
    /// The events to handle as input. There are none while a response may be arriving, or when a
    /// response turns out to have no valid colour.
    Events(Vec<Event>),
    /// The background that the terminal has reported.
    Background(Background),
}

/// Separates the response from key events.
#[derive(Debug, Default)]
pub struct ResponseFilter {
    /// The possible response so far, from its `]` on. Empty if no response has started.
    text: String,
    /// The key events that spell `text`, in case the user typed them after all.
    held: Vec<Event>,
}

impl ResponseFilter {
    /// Filters one event from the terminal.
    pub fn filter(&mut self, event: Event) -> FilteredInput {
        let Some(token) = ResponseToken::from_event(&event) else { return self.release(event) };
        match token {
            ResponseToken::Begin if self.text.is_empty() => self.text.push(']'),
            ResponseToken::Character(c) if !self.text.is_empty() => self.text.push(c),
            ResponseToken::End if self.text.starts_with(RESPONSE_PREFIX) => {
                let response = std::mem::take(self).text;
                return match parse_background(&response) {
                    Some(background) => FilteredInput::Background(background),
                    None => FilteredInput::Events(vec![]),
                };
            }
            _ => return self.release(event),
        }

        if !could_become_response(&self.text) {
            return self.release(event);
        }

        self.held.push(event);
        FilteredInput::Events(vec![])
    }

    /// Resets the filter. Returns the held events and then `event`, since they are not a response.
    fn release(&mut self, event: Event) -> FilteredInput {
        let Self { mut held, .. } = std::mem::take(self);
        held.push(event);
        FilteredInput::Events(held)
    }
}

/// Whether `text` is the start of a response, as far as it goes.
fn could_become_response(text: &str) -> bool {
    let is_part_of_prefix = RESPONSE_PREFIX.starts_with(text);
    let has_whole_prefix = text.starts_with(RESPONSE_PREFIX);
    is_part_of_prefix || (has_whole_prefix && text.len() <= RESPONSE_BYTES_MAX)
}

/// The role that a key could have in a response.
enum ResponseToken {
    /// `ESC ]`.
    Begin,
    Character(char),
    /// `ESC \` or a bell.
    End,
}

impl ResponseToken {
    /// Returns `None` if the event can't be part of a response.
    fn from_event(event: &Event) -> Option<Self> {
        let Event::Key(KeyEvent { code: KeyCode::Char(c), modifiers, .. }) = event else {
            return None;
        };

        let alt = KeyModifiers::ALT;
        let control = KeyModifiers::CONTROL;
        match c {
            // crossterm reports an escape before a letter as Alt, and a bell as Ctrl-G.
            ']' if *modifiers == alt => Some(Self::Begin),
            '\\' if *modifiers == alt => Some(Self::End),
            'g' if *modifiers == control => Some(Self::End),
            _ if modifiers.intersects(alt | control) => None,
            _ => Some(Self::Character(*c)),
        }
    }
}

/// Parses `]11;rgb:RRRR/GGGG/BBBB`, where each channel has one to four hexadecimal digits.
fn parse_background(response: &str) -> Option<Background> {
    let (_, colour) = response.split_once(':')?;
    let channels: Vec<u32> = colour.split('/').map(parse_channel).collect::<Option<_>>()?;
    // An `rgba:` colour has a fourth channel, which is ignored.
    let [red, green, blue, ..] = channels.as_slice() else { return None };

    // The weights are how bright each colour looks to the eye (Rec. 709). They add up to 1000.
    let brightness = (red * 213 + green * 715 + blue * 72) / 1000;
    Some(if brightness > FULL_BRIGHTNESS / 2 { Background::Light } else { Background::Dark })
}

/// Converts a channel's hexadecimal digits to a brightness. The scale depends on the number of
/// digits: both `ff` and `ffff` are [`FULL_BRIGHTNESS`].
fn parse_channel(digits: &str) -> Option<u32> {
    let digit_count = u32::try_from(digits.len()).ok()?;
    let max_value = 16u32.checked_pow(digit_count)?.checked_sub(1)?;
    let value = u32::from_str_radix(digits, 16).ok()?;
    value.checked_mul(FULL_BRIGHTNESS)?.checked_div(max_value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(c: char, modifiers: KeyModifiers) -> Event {
        Event::Key(KeyEvent::new(KeyCode::Char(c), modifiers))
    }

    /// The events that crossterm produces for this terminal input.
    fn keys(sent: &str) -> Vec<Event> {
        let mut keys = vec![];
        let mut modifiers = KeyModifiers::NONE;
        for c in sent.chars() {
            match c {
                '\x1b' => modifiers = KeyModifiers::ALT,
                '\x07' => keys.push(key('g', KeyModifiers::CONTROL)),
                c => keys.push(key(c, std::mem::replace(&mut modifiers, KeyModifiers::NONE))),
            }
        }
        keys
    }

    /// Filters the input. Returns the backgrounds and the remaining keys.
    fn filtered(sent: &str) -> (Vec<Background>, Vec<Event>) {
        let mut filter = ResponseFilter::default();
        let mut backgrounds = vec![];
        let mut remaining_keys = vec![];
        for event in keys(sent) {
            match filter.filter(event) {
                FilteredInput::Background(background) => backgrounds.push(background),
                FilteredInput::Events(events) => remaining_keys.extend(events),
            }
        }
        (backgrounds, remaining_keys)
    }

    #[test]
    fn response_is_extracted_from_key_events() {
        let dark = filtered("hi\x1b]11;rgb:1e1e/1e1e/2e2e\x1b\\ you");
        assert_eq!(dark, (vec![Background::Dark], keys("hi you")));
        let light = filtered("\x1b]11;rgba:fd/f6/e3/ff\x07");
        assert_eq!(light, (vec![Background::Light], vec![]));
        assert_eq!(filtered("\x1b]11;nonsense\x07"), (vec![], vec![]));
    }

    #[test]
    fn false_start_of_response_is_released_as_keys() {
        for typed in ["\x1b]1 is one", "\x1b]\x1b]", "]11;rgb:ffff/ffff/ffff", "\x1b\\ \x07"] {
            // Add a full stop, so that the input never ends with keys that are still held back.
            let typed = format!("{typed}.");
            assert_eq!(filtered(&typed), (vec![], keys(&typed)), "{typed:?}");
        }
    }
}
