//! Detects whether the terminal's background is dark or light. Few terminals put that in the
//! environment, but most answer a query.
//!
//! The response arrives among the key events at any time, on a slow connection long after the
//! query. So all input passes through this filter, which removes the response.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

/// Queries the background colour (OSC 11). Terminals that don't support it ignore it.
pub const QUERY: &str = "\x1b]11;?\x1b\\";
/// The start of a response, after its escape. Nobody types this after Alt-].
const RESPONSE_PREFIX: &str = "]11;";
/// The maximum length of a response, in characters.
const RESPONSE_MAX: usize = 40;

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
    /// User input. It is empty while a response is arriving.
    Events(Vec<Event>),
    /// The terminal's response.
    Background(Background),
}

/// Separates the response from key events.
#[derive(Debug, Default)]
pub struct ResponseFilter {
    /// A possible partial response, as text and as the original events.
    text: String,
    held: Vec<Event>,
}

impl ResponseFilter {
    /// Filters one event from the terminal.
    pub fn filter(&mut self, event: Event) -> FilteredInput {
        let Some(sign) = ResponseToken::of(&event) else { return self.release(event) };
        match sign {
            ResponseToken::Begin if self.text.is_empty() => self.text.push(']'),
            ResponseToken::Letter(letter) if !self.text.is_empty() => self.text.push(letter),
            ResponseToken::End if self.text.starts_with(RESPONSE_PREFIX) => {
                let answer = std::mem::take(self).text;
                return parse_background(&answer)
                    .map_or(FilteredInput::Events(vec![]), FilteredInput::Background);
            }
            _ => return self.release(event),
        }

        let is_answer = self.text.starts_with(RESPONSE_PREFIX) && self.text.len() <= RESPONSE_MAX;
        if !is_answer && !RESPONSE_PREFIX.starts_with(&self.text) {
            return self.release(event);
        }

        self.held.push(event);
        FilteredInput::Events(vec![])
    }

    /// Releases the held events as keys, because they were not a response.
    fn release(&mut self, event: Event) -> FilteredInput {
        let Self { mut held, .. } = std::mem::take(self);
        held.push(event);
        FilteredInput::Events(held)
    }
}

/// The role that a key could have in a response.
enum ResponseToken {
    Begin,
    Letter(char),
    End,
}

impl ResponseToken {
    fn of(event: &Event) -> Option<Self> {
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
            letter => Some(Self::Letter(*letter)),
        }
    }
}

/// Parses `]11;rgb:RRRR/GGGG/BBBB`, where each channel has one to four hexadecimal digits.
fn parse_background(answer: &str) -> Option<Background> {
    let (_, colours) = answer.split_once(':')?;
    let shares = colours.split('/').map(|colour| {
        let most = 16u32.checked_pow(u32::try_from(colour.len()).ok()?)?.checked_sub(1)?;
        u32::from_str_radix(colour, 16).ok()?.checked_mul(1000)?.checked_div(most)
    });
    let shares: Vec<u32> = shares.collect::<Option<_>>()?;
    let [red, green, blue, ..] = shares.as_slice() else { return None };

    // The perceived brightness, in thousandths.
    let light = (red * 213 + green * 715 + blue * 72) / 1000;
    Some(if light > 500 { Background::Light } else { Background::Dark })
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
        let mut listener = ResponseFilter::default();
        let mut grounds = vec![];
        let mut left = vec![];
        for event in keys(sent) {
            match listener.filter(event) {
                FilteredInput::Background(ground) => grounds.push(ground),
                FilteredInput::Events(events) => left.extend(events),
            }
        }
        (grounds, left)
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
            // The last key could still be the start of a response.
            let typed = format!("{typed}.");
            assert_eq!(filtered(&typed), (vec![], keys(&typed)), "{typed:?}");
        }
    }
}
