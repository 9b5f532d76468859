//! Alerts that nobody has acknowledged when their pages end.

use super::{HOUR, Setup, Step};
use crate::chat::features::room::paging::{GetPaging, PagingStatus};
use crate::chat::features::room::tests::webhooks::update_of;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::tests::world::WALL_MS;
use crate::store::register::{Register, RegisterKey};
use crate::types::alert::State::{Acknowledged, Firing};
use crate::types::id::RoomId;
use crate::types::time::Key;

impl Setup {
    /// One alert has fired a little over a day ago.
    fn with_lapsed_alert() -> Self {
        let mut setup = Self::new();
        setup.report(WALL_MS, None);
        setup.world.pass_ms(100);
        setup.skip(25 * HOUR);
        setup
    }

    fn is_overdue(&self) -> bool {
        self.world.replica.paging_health(self.world.now).has_unacknowledged
    }

    fn counted(&self) -> usize {
        let chat = &self.world.replica.chat;
        let (webhook, _group) = StoredWebhook::paging(&chat.state).next().unwrap();
        chat.pushes.open_alerts.count(webhook.room, webhook.account)
    }
}

#[test]
fn lapsed_alert_counts_until_it_is_acknowledged_or_resolved() {
    let resolve: Step = |setup| setup.report(WALL_MS, Some(WALL_MS + 1));
    let endings: [Step; 2] = [Setup::acknowledge, resolve];
    for end in endings {
        let mut setup = Setup::with_lapsed_alert();
        assert!(setup.world.replica.chat.pushes.open_alerts.by_webhook().is_empty(), "no pages");
        assert!(setup.is_overdue());
        let status: PagingStatus =
            update_of(&mut setup.world, setup.ann, 901, &GetPaging::default());
        assert_eq!(status.webhooks[0].open_alerts, 1);

        end(&mut setup);
        setup.world.pass_ms(100);
        assert_ne!(setup.alerts(), [(Firing, 0)]);
        assert!(!setup.is_overdue());
        assert_eq!(setup.counted(), 0);
    }
}

#[test]
fn lapsed_alert_counts_for_thirty_days_with_or_without_a_restart() {
    for restarts in [false, true] {
        let mut setup = Setup::with_lapsed_alert();
        for (days, count) in [(28, 1), (1, 0)] {
            setup.skip(days * 24 * HOUR);
            if restarts {
                setup.restart();
                setup.world.pass_ms(100);
            }
            assert_eq!(setup.counted(), count, "restarts: {restarts}");
            assert_eq!(setup.is_overdue(), count > 0, "restarts: {restarts}");
        }
    }
}

#[test]
fn daily_message_leaves_the_alert_overdue_and_acknowledging_all_includes_both() {
    let mut setup = Setup::with_lapsed_alert();
    setup.report(WALL_MS, None);
    setup.world.pass_ms(100);
    assert!(setup.is_overdue());

    setup.acknowledge();
    assert_eq!(setup.alerts(), [(Acknowledged, 1); 2]);
}

#[test]
fn lapsed_alert_that_retention_has_removed_does_not_count() {
    let mut setup = Setup::with_lapsed_alert();
    let cutoff = Register::Floor { ms: WALL_MS, key: Key::MIN };
    let key = RegisterKey::Floor(RoomId::public("ops"));
    setup.world.replica.chat.state.write_for_tests(key, cutoff);
    setup.world.pass_ms(2000);

    assert!(!setup.is_overdue());
    assert_eq!(setup.counted(), 0);
}
