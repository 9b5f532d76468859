//! Keeping the cache current by comparing digests, and showing it while a conversation opens.

use chatty_protocol::features::timeline::compare::{
    COMPARE_SINCE, ChangedRanges, CompareMessages, MessageRange, digest,
};

use super::*;

impl Device {
    /// Connects again, to a server that can compare, and returns the ranges that it is asked about.
    fn reconnect(mut self, deck: &[Sent]) -> (Self, Vec<MessageRange>) {
        self = self.restart();
        self.app.minor = COMPARE_SINCE;
        self.connect(deck);
        let asked =
            self.app.requested.iter().rfind(|(number, _)| *number == CompareMessages::NUMBER);
        let request: CompareMessages = postcard::from_bytes(&asked.unwrap().1).unwrap();
        (self, request.ranges)
    }

    fn compared(&mut self, is_changed: &[bool]) {
        let request = self.app.reads.remove(0);
        self.app.item(ChangedRanges::new(is_changed.to_vec()).to_item());
        self.app.item(Item::Done(Plain { request }));
        self.app.pass(200);
    }

    /// Whether the writes since the last call would delete what was derived from the records.
    fn retains(&mut self) -> bool {
        self.app.pass(1000);
        let writes: Vec<_> = std::iter::from_fn(|| self.app.view.poll_cache_write()).collect();
        assert_ne!(writes, []);
        writes.iter().any(|write| matches!(write, CacheWrite::Retain(_)))
    }
}

#[test]
fn unchanged_pages_are_not_fetched_and_are_stored_with_a_new_expiry() {
    let deck = [message(1, COOK, "tea", None)];
    let (mut device, ranges) = Device::filled(&deck).reconnect(&deck);
    let digests: Vec<_> = ranges.iter().map(|range| range.digest).collect();
    assert_eq!(digests, [digest(&deck), digest(&[in_galley("soup")])]);
    device.store();
    device.cache.clear();
    device.compared(&[false, false]);
    device.app.pass(1000);
    assert_eq!(device.app.reads, []);
    assert!(device.stores("tea") && device.stores("soup"));
}

#[test]
fn changed_page_is_fetched_and_loses_its_message_at_once() {
    let deck = [message(1, COOK, "tea", None)];
    let (mut device, _) = Device::filled(&deck).reconnect(&deck);
    device.compared(&[false, true]);
    device.app.deliver_page(Vec::new());
    assert!(device.stores("tea") && !device.stores("soup"));
    device.app.pass(1000);
    assert_eq!(device.app.reads, []);
}

#[test]
fn pages_are_fetched_if_the_comparison_is_refused() {
    let (mut device, _) = Device::filled(&numbered(1..=1)).reconnect(&[]);
    let request = device.app.reads.remove(0);
    device.app.item(refused(request, Code::Unknown));
    device.app.pass(200);
    device.serve(&[]);
    device.serve(&[]);
    assert!(!device.stores("soup"));
}

#[test]
fn messages_that_were_added_for_threads_are_compared_too() {
    let root = message(1, COOK, "soup?", None);
    let reply = only_in_thread(2, "pea", &root);
    let mut device = Device::start(BTreeMap::new(), Vec::new());
    device.connect(&[]);
    device.app.deliver_page(vec![reply.clone()]);
    device.app.reads_back(std::slice::from_ref(&root), false);
    device.app.pass(1000);
    let (_, ranges) = device.reconnect(&[]);
    let room = RoomId::public("deck");
    let whole = MessageRange::new(room, reply.key(), None, true, digest([&reply]));
    let older = MessageRange::new(room, root.key(), Some(reply.key()), false, digest([&root]));
    assert_eq!(ranges, [whole, older]);
}

#[test]
fn only_a_write_that_drops_something_deletes_derived_records() {
    let first = message(1, ME, "first", None);
    let mut device = Device::filled(std::slice::from_ref(&first));
    device.store();
    device.app.receives(&message(2, COOK, "second", None));
    assert!(!device.retains());
    device.app.updates(&first, edited(1, "other"));
    assert!(device.retains());
    device.app.updates(&first, Annotations::deleted());
    assert!(device.retains());
}

#[test]
fn cached_room_is_shown_before_the_server_has_opened_it() {
    let mut device = Device::filled(&numbered(1..=1));
    device.act_offline(Action::Open(room("galley")));
    assert_eq!(device.app.texts(), ["soup"]);
    device.app.last = vec![in_galley("stew")];
    device.app.pass(0);
    assert_eq!(device.app.texts(), ["stew"]);
}
