//! The cluster settings, for the driver and the operator.

use super::Replica;
use crate::chat::author::Author;
use crate::chat::features::admin::cluster_settings::erasure_query;
use crate::chat::features::admin::external;
use crate::chat::registers;
use crate::node::setting_table::{Setting, SettingValues};
use crate::node::settings::ClusterSettings;
use crate::store::Query;
use crate::types::id::{AccountId, EventId};
use crate::types::time::Now;
use crate::types::vector::Vector;

impl Replica {
    /// Records whether the configuration admits guests on any listener. If not, the directory lists everyone.
    pub const fn set_admits_guests(&mut self, admits_guests: bool) {
        self.chat.listeners.refuse_guests = !admits_guests;
    }

    /// The cluster settings.
    pub const fn settings(&self) -> &ClusterSettings {
        &self.node.settings
    }

    /// Records what only the driver knows of this server's file.
    pub fn describe_configuration(&mut self, values: &SettingValues, guests_note: Option<String>) {
        let settings = &mut self.node.settings;
        settings.configured = values.over(&settings.configured);
        settings.guests_note = guests_note;
    }

    /// The query that counts what a new value would erase, if it shortens retention.
    pub fn erasure_query(
        &self,
        now: Now,
        setting: Setting,
        value: Option<String>,
    ) -> Option<Query> {
        erasure_query(&self.chat, &self.node, self.time_ms(now), setting, value)
    }

    /// Stores a value from [`Setting::parse`], or removes it, on behalf of the operator.
    ///
    /// # Errors
    /// This server cannot write now, or another one is too old.
    pub fn store_setting(
        &mut self,
        now: Now,
        setting: Setting,
        value: Option<&str>,
    ) -> Result<EventId, String> {
        external::check_setting(&self.chat.state, setting, value)
            .map_err(|(_, reason)| String::from(reason))?;
        let now = self.node.tick(now);
        let by = Author::without_session(AccountId::new(0));
        let written = self.chat.write_change(
            &mut self.node,
            now,
            by,
            registers::cluster_setting(setting),
            &value,
        );
        written.map(|key| key.event()).map_err(|(_, reason)| reason.into())
    }

    /// Whether this server and all linked ones have an event on disk.
    pub fn is_on_linked_disks(&self, event: EventId) -> bool {
        let events = Vector::from_iter([(event.log, event.seq)]);
        self.durable().covers(event)
            && self
                .node
                .links
                .values()
                .all(|peer| self.node.broadcast.missing_on(&peer.slot, &events) == 0)
    }
}
