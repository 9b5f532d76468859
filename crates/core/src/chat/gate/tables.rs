//! Tests that keep the tables about access in `docs/reference` equal to the rules in the code.
//!
//! Each test builds a table and calls `assert_current` with a page and the name of a generated
//! section on that page. The test fails if the section differs. With `CHATTY_TYPES=write` in the
//! environment, it rewrites the section instead.

use chatty_reference::{Table, assert_current};

use super::{Access, Audit, ChatRank, Needs};
use crate::chat::access::{self, Inactivity, Scope};
use crate::chat::features::*;
use crate::chat::state::account_kinds::{Ability, AccountKind};

/// The scopes that can send requests, with their names in the documentation.
const SCOPES: [(Scope, &str); 8] = [
    (Scope::Anonymous, "none"),
    (Scope::Visitor, "visitor"),
    (Scope::Guest, "guest"),
    (Scope::Login, "login"),
    (Scope::Limited, "app"),
    (Scope::ApiToken, "API"),
    (Scope::Bot, "bot"),
    (Scope::PostingBot, "posting bot"),
];

/// A request's row in the table of requests: its name, scopes, needs and audit entries.
fn request_row<R>(type_path: &str, access: Access<R>) -> [String; 4] {
    let type_name = type_path.rsplit(':').next().unwrap().trim();

    let allowed = SCOPES.iter().filter(|(scope, _)| access.scopes.contains(*scope));
    let scope_names: Vec<_> = allowed.map(|(_, name)| *name).collect();

    let needs = match access.needs {
        Needs::Nothing => String::new(),
        Needs::Secret => "Its link, password or code".into(),
        Needs::Rank(ChatRank::Owner) => "The owner".into(),
        Needs::Rank(ChatRank::Member) => "Not an external member".into(),
        Needs::Rank(rank) => format!("{rank:?}"),
        Needs::InRoom(permission, _)
        | Needs::InNamedRoom(permission, _)
        | Needs::InConversation(permission, _)
        | Needs::Permit(permission)
        | Needs::Filtered(permission) => format!("Can {}", permission.description()),
        Needs::Rule(text, _) => text.into(),
    };

    let (actions, separator) = match access.audit {
        Audit::None => (&[][..], ""),
        Audit::One(actions) => (actions, " or "),
        Audit::Each(actions) => (actions, ", "),
    };
    let action_codes: Vec<_> =
        actions.iter().map(|action| format!("`{}`", action.code())).collect();

    [format!("`{type_name}`"), scope_names.join(", "), needs, action_codes.join(separator)]
}

// Builds an array with a row for each request type. `with_requests!` calls this macro with the
// types of all numbered requests.
macro_rules! rows {
    ($($request:ty),*) => {
        [$(request_row(stringify!($request), <$request as FeatureHandler>::ACCESS)),*]
    };
}

// The same for the requests of the first release. `with_legacy_requests!` passes entries such as
// `Nick or 101 => Nick`, of which only the type after the arrow matters here.
macro_rules! legacy_rows {
    ($($variant:ident $(or $number:literal)? => $request:ty,)*) => { rows!($($request),*) };
}

#[test]
fn reference_lists_what_each_request_needs() {
    let mut rows = Vec::from(chatty_protocol::with_requests!(rows));
    rows.extend(chatty_protocol::with_legacy_requests!(legacy_rows));
    rows.sort();

    let mut table = Table::new(&["Request", "Scopes", "Needs", "Audit entry"]);
    for row in &rows {
        table.row(&row.each_ref().map(String::as_str));
    }
    assert_current("requests.md", "access", table);
}

#[test]
fn reference_lists_what_an_inactive_account_can_do() {
    let mut table = Table::new(&[
        "An account that",
        "Sessions, pushes and invitations",
        "API tokens",
        "Webhooks",
    ]);

    for inactivity in Inactivity::ALL {
        let name = match inactivity {
            Inactivity::Deleted => "Is deleted",
            Inactivity::Suspended => "Is suspended",
            Inactivity::RefusedByProvider => "The sign-on provider has refused",
            Inactivity::LacksFactor => "Lacks a required second factor",
            Inactivity::SignOnExpired => "Has an expired sign-on",
        };
        let [sessions, tokens, webhooks] = [Scope::Login, Scope::ApiToken, Scope::Webhook]
            .map(|scope| if inactivity.stops(scope) { "stop" } else { "work" });
        table.row(&[name, sessions, tokens, webhooks]);
    }
    assert_current("permissions.md", "states", table);
}

#[test]
fn reference_lists_the_permissions_in_a_room() {
    assert_current("permissions.md", "rooms", access::tables());
}

#[test]
fn reference_lists_what_each_kind_of_account_can_be() {
    let mut table = Table::new(&[
        "Account",
        "Logs in",
        "Is added to rooms",
        "Has a role, or inherits a room",
        "Has a voice",
        "Is alerted through a user group",
    ]);

    // These are in the order of the columns above.
    let abilities = [
        Ability::LogIn,
        Ability::BeAddedToRoom,
        Ability::HoldRole,
        Ability::HaveVoice,
        Ability::BePaged,
    ];

    for (name, kind) in [
        ("Member", AccountKind::Member),
        ("External member", AccountKind::External),
        ("App", AccountKind::App),
        ("Webhook", AccountKind::Webhook),
        ("Imported author", AccountKind::Imported),
    ] {
        let mut row = vec![name];
        row.extend(abilities.map(|ability| if kind.can(ability) { "yes" } else { "no" }));
        table.row(&row);
    }
    assert_current("permissions.md", "kinds", table);
}
