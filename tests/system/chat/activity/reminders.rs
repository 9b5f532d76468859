//! `chatty activity` lists the reminders that are due.

use std::time::{SystemTime, UNIX_EPOCH};

use chatty_core::chat::features::timeline::plans::SetReminder;
use chatty_tests::{LONG, TestCluster, eventually, text};

use super::ROOM;
use crate::frontends::file_urls::support::{File, User};

#[test]
fn due_reminder_is_listed_until_it_is_marked_as_read() {
    let cluster = TestCluster::up(1);
    let ann = User::in_room(&cluster, "ann", ROOM);
    for (name, delay_ms) in [("later.txt", 86_400_000), ("soon.txt", 3000)] {
        let (message, _) = ann.upload(ROOM, &File::new(name, *b"tea"));
        let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64;
        ann.request(&SetReminder::new(message, Some(now_ms + delay_ms)));
    }

    let items = eventually("a reminder is due", LONG, || {
        let items = ann.ok(&["activity"]);
        if items.is_empty() { Err("nothing is listed".to_owned()) } else { Ok(items) }
    });
    assert_eq!(items.len(), 1, "{items:?}");
    assert_eq!(items[0]["kind"], "reminder");
    assert!(text(&items[0]).contains("soon.txt"), "{items:?}");

    assert_eq!(ann.ok(&["activity", "--unread", "--mark-read"]), items);
    assert!(ann.ok(&["activity"]).is_empty());
}
