use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::types::event::{Body, Msg, TrailingFields};
use crate::types::extension::{EXTENSIONS_MAX, Extensions};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::{Annotations, Edit, MessageDetails, MessageUpdate};
use crate::types::summary::from_english;
use crate::types::time::Hlc;
use crate::types::to_bytes;

const CHECKLIST: &str = "📊 Release status\n☐ build\n☐ deploy";
const ORIGINAL: Identity =
    Identity { room: RoomId::new(1), account: AccountId::new(2), mid: Mid::new(3) };

fn message(text: &str, extensions: Extensions) -> Event {
    let body = Body::Msg(Msg { nick: "ann".into(), text: text.into() });
    let body = MessageDetails { extensions, ..MessageDetails::default() }
        .encode_after(&body, &TrailingFields::default());
    let Identity { room, account: actor, mid } = ORIGINAL;
    Event { seq: 1, hlc: Hlc::at_ms(5), wall_ms: 5, room, actor, mid, kind: Msg::KIND, body }
}

fn edited(text: &str, extensions: Extensions) -> Annotations {
    let edit = Edit {
        mid: Mid::new(9),
        time_ms: 6,
        text: text.into(),
        mentioned: Default::default(),
        buttons: Vec::new(),
        extensions,
    };
    Annotations { edit: Some(edit), ..Annotations::default() }
}

#[test]
fn mark_decides_and_the_form_only_without_one() {
    let url = message_link::url("https://chat.example.org/", ORIGINAL);
    for (kind, text, summary) in [
        (Kind::Poll, CHECKLIST.to_owned(), "Poll: Release status (build / deploy)"),
        (Kind::Forward(ORIGINAL), forward_text("", &url), "Forwarded a message"),
        (Kind::Forward(ORIGINAL), forward_text("**see**", &url), "Forwarded a message: see"),
        (
            Kind::Call,
            call::announcement("https://chat.example.org", ORIGINAL.room),
            "Started a call",
        ),
    ] {
        for mark in [None, kind.mark_for(&text)] {
            let event = message(&text, Extensions::marking(mark));
            assert_eq!(event.message_kind(), kind);
            assert_eq!(event.summary(100).unwrap(), summary);
            assert_eq!(event.summary(100), Some(from_english(summary)));
            assert!(!event.searchable_text().unwrap().contains("example.org"));
        }
        let typed = message(&text, Extensions::marking(Kind::Text.mark_for(&text)));
        assert_eq!(typed.content(), Some(Content::Text(&text)));
        assert_eq!(kind.mark_for("hello"), None);
    }
    let other = Kind::Forward(Identity { mid: Mid::new(4), ..ORIGINAL });
    assert_eq!(other.mark_for(&url), Some(Kind::Text));
}

#[test]
fn malformed_list_is_empty() {
    let too_many = to_bytes(&(0..=EXTENSIONS_MAX as u16).map(|tag| (tag, "")).collect::<Vec<_>>());
    for bytes in [&[2, 2, 0, 2, 0][..], &[2, 4, 0, 2, 0], &[1, 2, 9, 0], &too_many] {
        assert_eq!(Extensions::decode(bytes), Extensions::NONE, "{bytes:?}");
    }
    assert_eq!(Extensions::decode(&[1, 2, 0]).mark(), Some(Kind::Poll));
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(7),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn any_bytes_decode_to_a_list_that_survives_encoding(bytes in vec(0..6_u8, 0..24)) {
        let list = Extensions::decode(&bytes);
        prop_assert!(bytes.starts_with(&list.encode()));
        prop_assert_eq!(message("hi", list.clone()).details().extensions, list);
    }

    #[test]
    fn edit_replaces_and_withholding_removes_exactly_the_odd_tags(
        sent in btree_map(0..300_u16, vec(any::<u8>(), 0..9), 0..8),
        edit in btree_map(0..300_u16, vec(any::<u8>(), 0..9), 0..8),
    ) {
        let bytes_in = |event: &Event| to_bytes(&event.details().extensions);
        let event = message("before", Extensions::decode(&to_bytes(&sent)));
        prop_assert_eq!(bytes_in(&event.with_annotations(&Annotations::default())), to_bytes(&sent));

        let state = edited("after", Extensions::decode(&to_bytes(&edit)));
        let update = MessageUpdate::new(ORIGINAL, state.clone());
        prop_assert_eq!(postcard::from_bytes(&to_bytes(&update)), Ok(update));

        let event = event.with_annotations(&state);
        let mut expected = sent;
        expected.retain(|tag, _| tag % 2 == 0);
        prop_assert_eq!(bytes_in(&event.with_annotations_withheld()), to_bytes(&expected));
        expected.extend(edit.into_iter().filter(|(tag, _)| tag % 2 == 1));
        prop_assert_eq!(bytes_in(&event), to_bytes(&expected));
    }
}

#[test]
fn label_of_a_file_becomes_translatable_again() {
    for english in ["[file: a, b.png, 1.2 MB]", "[file: plan.pdf, 3 kB] see [1] first"] {
        let summary = from_english(english);
        assert_eq!(summary.code(), Some("push-file"));
        assert_eq!(summary.to_string(), english);
    }
    assert_eq!(from_english("[file: unfinished").code(), None);
}
