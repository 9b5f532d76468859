//! What a user of another language is shown.

use chatty_protocol::features::text_code::TextCode;
use chatty_protocol::types::translatable::Arg;

use super::*;
use crate::model::ConnectionState;
use crate::translation::{Translator, set_translator};

/// Shows IDs and arguments, and lacks the message `newer`.
fn foreign(id: &str, args: &[(&str, Arg)]) -> Option<String> {
    let args: String = args.iter().map(|(name, value)| format!(" {name}={value}")).collect();
    (id != "newer").then(|| format!("<{id}{args}>"))
}

fn english(id: &str, args: &[(&str, Arg)]) -> Option<String> {
    foreign(id, args).filter(|_| id != "view-language")
}

/// The reason shown for a session that a server ends with the text "no", after sending this code.
fn end_reason(translator: Translator, code: Option<TextCode>) -> ConnectionState {
    // The translator stays on its thread.
    let run = move || {
        set_translator(translator);
        let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
        if let Some(code) = code {
            front_end.item(code.to_item());
        }
        front_end.item(refused(RequestId(0), Code::Forbidden));
        front_end.view.session.connection_state()
    };
    std::thread::spawn(run).join().unwrap()
}

#[test]
fn refusal_is_translated_with_its_nested_texts() {
    let inner = chatty_protocol::text!("inner", "o", count = 2_u8);
    let code = TextCode::of(&chatty_protocol::text!("outer", "n{inner}", inner));
    assert_eq!(
        end_reason(foreign, Some(code)),
        ConnectionState::Closed("<outer inner=<inner count=2>>".into())
    );
}

#[test]
fn refusal_without_known_code_gets_general_reason_except_in_english() {
    for code in [None, Some(TextCode::of(&chatty_protocol::text!("newer", "no")))] {
        assert_eq!(
            end_reason(foreign, code.clone()),
            ConnectionState::Closed("<why-forbidden>".into())
        );
        assert_eq!(end_reason(english, code), ConnectionState::Closed("no".into()));
    }
}
