//! What 0.5.0 added to `chatty-client` itself.

use std::time::Duration;

use chatty_client::query::health_with_warnings;
use chatty_client::session::ViewSession;
use chatty_client::{AccountId, Chat, Cluster, ConnectError, DetailedMessage, Failure, Options};
use chatty_core::chat::features::admin::health::{HealthReport, HealthWarnings};
use chatty_core::chat::features::room::paging::PagingStatus;
use chatty_core::chat::features::room::webhooks::CreatedWebhook;
use chatty_core::types::button::Button;
use chatty_core::types::note::Notes;
use chatty_core::types::poll::Poll;
use chatty_core::types::push::Ntfy;
use chatty_view::{Capability, Fallback, Notification, Snapshot};

use crate::library::resolves_to;

some_fields! {
    DetailedMessage { notes: Notes, buttons: Vec<Button> }
}
const _: fn(&DetailedMessage) -> Option<Poll<'_>> = DetailedMessage::poll;
const _: fn(&DetailedMessage, AccountId) -> bool = DetailedMessage::awaits;

const _: fn(&Chat, &str, &str) = |this, room, section| {
    resolves_to::<Result<(), Failure>>(Chat::set_section(this, room, section))
};
const _: fn(&Chat, u64) = |this, at_ms| {
    resolves_to::<Result<Option<String>, Failure>>(Chat::schedule_warning(this, at_ms))
};
const _: fn(&Chat, &str, &str, &str) = |this, room, name, group| {
    resolves_to::<Result<CreatedWebhook, Failure>>(Chat::create_paging_webhook(
        this, room, name, group,
    ))
};
const _: fn(&Chat, &str) =
    |this, id| resolves_to::<Result<(), Failure>>(Chat::revoke_paging_webhook(this, id));
const _: fn(&Chat, &str, Option<Fallback>) = |this, group, fallback| {
    resolves_to::<Result<(), Failure>>(Chat::set_fallback(this, group, fallback))
};
const _: fn(&Chat) = |this| resolves_to::<Result<PagingStatus, Failure>>(Chat::paging(this));
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<(), Failure>>(Chat::acknowledge_alerts(this, room));
const _: fn(&Chat, Option<Ntfy>) =
    |this, ntfy| resolves_to::<Result<(), Failure>>(Chat::set_ntfy(this, ntfy));
const _: fn(&Chat) = |this| resolves_to::<Result<(), Failure>>(Chat::test_page(this));
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<(), Failure>>(Chat::close_room(this, room));

const _: fn(&Cluster, &str, Duration) = |cluster, addr, limit| {
    resolves_to::<Result<(HealthReport, HealthWarnings), String>>(health_with_warnings(
        cluster, addr, limit,
    ))
};

const _: fn(&Cluster, Options, &[Capability]) = |cluster, options, excluded| {
    resolves_to::<Result<ViewSession, ConnectError>>(ViewSession::start_with_all_except(
        cluster, options, excluded,
    ))
};
const _: fn(&mut ViewSession, &Snapshot, &[Notification]) -> bool = ViewSession::load_details;
const _: fn(&ViewSession, &mut Notification) = ViewSession::label_author;
