//! Whether the terminal's ground is dark or light. Few tell it in the environment; most answer when they are asked.
//!
//! The answer comes among the keys, and whenever it likes: over a slow line long after the question. So all that is
//! read passes through here, and what belongs to the answer is no key.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

/// Asks for the colour of the ground. Who does not know this passes over it.
pub const QUESTION: &str = "\x1b]11;?\x1b\\";
/// How an answer begins, behind its escape. Nobody types this after Alt-].
const BEGINS: &str = "]11;";
/// The longest answer, in characters.
const ANSWER_MAX: usize = 40;

/// What stands behind the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ground {
    /// Light text is seen well.
    Dark,
    /// Dark text is.
    Light,
}

/// What was heard.
#[derive(Clone, Debug, PartialEq)]
pub enum Heard {
    /// What the person did; nothing while an answer comes.
    Events(Vec<Event>),
    /// The answer.
    Ground(Ground),
}

/// Tells answers from keys.
#[derive(Debug, Default)]
pub struct Listener {
    /// What may be an answer, as text and as it came.
    text: String,
    held: Vec<Event>,
}

impl Listener {
    /// Takes in what was read.
    pub fn hear(&mut self, event: Event) -> Heard {
        let Some(sign) = Sign::of(&event) else { return self.release(event) };
        match sign {
            Sign::Begin if self.text.is_empty() => self.text.push(']'),
            Sign::Letter(letter) if !self.text.is_empty() => self.text.push(letter),
            Sign::End if self.text.starts_with(BEGINS) => {
                let answer = std::mem::take(self).text;
                return ground(&answer).map_or(Heard::Events(vec![]), Heard::Ground);
            }
            _ => return self.release(event),
        }
        let is_answer = self.text.starts_with(BEGINS) && self.text.len() <= ANSWER_MAX;
        if !is_answer && !BEGINS.starts_with(&self.text) {
            return self.release(event);
        }
        self.held.push(event);
        Heard::Events(vec![])
    }

    /// It was no answer: all that was held back is keys.
    fn release(&mut self, event: Event) -> Heard {
        let Self { mut held, .. } = std::mem::take(self);
        held.push(event);
        Heard::Events(held)
    }
}

/// What a key may be in an answer.
enum Sign {
    Begin,
    Letter(char),
    End,
}

impl Sign {
    fn of(event: &Event) -> Option<Self> {
        let Event::Key(KeyEvent { code: KeyCode::Char(c), modifiers, .. }) = event else {
            return None;
        };
        let (alt, control) = (KeyModifiers::ALT, KeyModifiers::CONTROL);
        match c {
            // An escape before a letter reads like Alt, and a bell like Ctrl-G.
            ']' if *modifiers == alt => Some(Self::Begin),
            '\\' if *modifiers == alt => Some(Self::End),
            'g' if *modifiers == control => Some(Self::End),
            _ if modifiers.intersects(alt | control) => None,
            letter => Some(Self::Letter(*letter)),
        }
    }
}

/// Reads `]11;rgb:RRRR/GGGG/BBBB`, each colour with one to four hexadecimal digits.
fn ground(answer: &str) -> Option<Ground> {
    let (_, colours) = answer.split_once(':')?;
    let shares = colours.split('/').map(|colour| {
        let most = 16u32.checked_pow(u32::try_from(colour.len()).ok()?)?.checked_sub(1)?;
        u32::from_str_radix(colour, 16).ok()?.checked_mul(1000)?.checked_div(most)
    });
    let shares: Vec<u32> = shares.collect::<Option<_>>()?;
    let [red, green, blue, ..] = shares.as_slice() else { return None };
    // How bright the eye finds them, in thousandths.
    let light = (red * 213 + green * 715 + blue * 72) / 1000;
    Some(if light > 500 { Ground::Light } else { Ground::Dark })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(c: char, modifiers: KeyModifiers) -> Event {
        Event::Key(KeyEvent::new(KeyCode::Char(c), modifiers))
    }

    /// What crossterm makes of a text that a terminal sends.
    fn keys(sent: &str) -> Vec<Event> {
        let (mut keys, mut modifiers) = (vec![], KeyModifiers::NONE);
        for c in sent.chars() {
            match c {
                '\x1b' => modifiers = KeyModifiers::ALT,
                '\x07' => keys.push(key('g', KeyModifiers::CONTROL)),
                c => keys.push(key(c, std::mem::replace(&mut modifiers, KeyModifiers::NONE))),
            }
        }
        keys
    }

    /// What is heard of it: the grounds, and the keys that are left.
    fn heard(sent: &str) -> (Vec<Ground>, Vec<Event>) {
        let (mut listener, mut grounds, mut left) = (Listener::default(), vec![], vec![]);
        for event in keys(sent) {
            match listener.hear(event) {
                Heard::Ground(ground) => grounds.push(ground),
                Heard::Events(events) => left.extend(events),
            }
        }
        (grounds, left)
    }

    #[test]
    fn a_terminal_tells_its_ground_among_the_keys() {
        let dark = heard("hi\x1b]11;rgb:1e1e/1e1e/2e2e\x1b\\ you");
        assert_eq!(dark, (vec![Ground::Dark], keys("hi you")));
        let light = heard("\x1b]11;rgba:fd/f6/e3/ff\x07");
        assert_eq!(light, (vec![Ground::Light], vec![]));
        assert_eq!(heard("\x1b]11;nonsense\x07"), (vec![], vec![]));
    }

    #[test]
    fn what_only_begins_like_an_answer_is_typed() {
        for typed in ["\x1b]1 is one", "\x1b]\x1b]", "]11;rgb:ffff/ffff/ffff", "\x1b\\ \x07"] {
            // The last key may still be the beginning of an answer.
            let typed = format!("{typed}.");
            assert_eq!(heard(&typed), (vec![], keys(&typed)), "{typed:?}");
        }
    }
}
