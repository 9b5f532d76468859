//! Reads and changes the cluster settings, such as how long messages are retained.
//!
//! A setting's value has two possible sources. Its *stored* value is in a register, and applies to
//! all servers. Without one, a server uses its *configured* value, which is from its own
//! configuration file or is the default.
//!
//! The driver, which does the replica's I/O, reports the configured values here. It also stores
//! values on behalf of the operator's commands.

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
    /// Records whether this server's configuration admits guests on any listener. A stored value of
    /// the setting for guests overrides this. In a chat without guests, the directory lists
    /// everyone.
    pub const fn set_admits_guests(&mut self, admits_guests: bool) {
        self.chat.listeners.refuse_guests = !admits_guests;
    }

    /// The stored and the configured values of the settings.
    pub const fn settings(&self) -> &ClusterSettings {
        &self.node.settings
    }

    /// Records the `values` from this server's configuration file. Settings that are not among them
    /// keep their configured values.
    ///
    /// `guests_note` is a text that names the listeners that refuse guests whatever value is
    /// stored, if there are any.
    pub fn describe_configuration(&mut self, values: &SettingValues, guests_note: Option<String>) {
        let settings = &mut self.node.settings;
        settings.configured = values.over(&settings.configured);
        settings.guests_note = guests_note;
    }

    /// Builds the disk query that counts the messages that would be erased if `setting` had
    /// `value`. A `value` of `None` removes the stored value. Returns `None` if the change would
    /// not shorten retention.
    pub fn erasure_query(
        &self,
        now: Now,
        setting: Setting,
        value: Option<String>,
    ) -> Option<Query> {
        erasure_query(&self.chat, &self.node, self.time_ms(now), setting, value)
    }

    /// Stores a setting's value on behalf of the operator, and returns the event that does so.
    /// `value` must be a result of [`Setting::parse`], or `None` to remove the stored value.
    ///
    /// # Errors
    /// The value would let anyone join a chat that has external members, this server cannot write
    /// now, or another server is too old.
    pub fn store_setting(
        &mut self,
        now: Now,
        setting: Setting,
        value: Option<&str>,
    ) -> Result<EventId, String> {
        external::check_setting(&self.chat.state, setting, value)
            .map_err(|(_, reason)| String::from(reason))?;

        let now = self.node.tick(now);
        let operator = AccountId::new(0);
        let by = Author::without_session(operator);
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
        let is_on_own_disk = self.durable().covers(event);
        let mut linked_server_names = self.node.links.values().map(|peer| &peer.slot);
        is_on_own_disk
            && linked_server_names.all(|name| self.node.broadcast.missing_on(name, &events) == 0)
    }
}
