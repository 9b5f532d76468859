//! The credentials that bob creates on their phone.

use super::*;
use crate::chat::features::account::api_tokens::{
    ApiTokenList, CreateApiToken, CreatedApiToken, ListApiTokens,
};
use crate::chat::features::account::app_passwords::{
    APP_PASSWORD_PREFIX, AppPassword, CreateAppPassword,
};
use crate::chat::features::account::approval::{ApproveDevice, AwaitApproval};
use crate::chat::features::account::certificate::{AddCertificate, Fingerprint};
use crate::chat::features::account::login::LoggedIn;
use crate::chat::features::account::push::SubscribePush;
use crate::chat::features::account::reset::{
    ListResetLinks, MakeResetLink, ResetLink, ResetLinkInfo, ResetPassword,
};
use crate::chat::features::account::tests::accounts::devices;
use crate::chat::features::admin::identities::{IdentityList, ListIdentities};
use crate::chat::features::invite::{
    ClaimIdentity, InvitationIs, InvitationList, Invite, InviteIdentities, ListInvitations,
    PersonalInvitations, UseInvitation,
};
use crate::chat::features::room::webhooks::{
    CreateWebhook, CreatedWebhook, ListWebhooks, PostWebhook, WebhookList,
};
use crate::chat::features::timeline::files::FileTickets;
use crate::chat::import::rooms::ImportedUser;
use crate::types::file_ticket::FileTicket;
use crate::types::id::{AccountId, ServerName};
use crate::types::push::{PushSettings, Subscription};
use crate::wire::session::Attach;

const CERTIFICATE: Fingerprint = Fingerprint([1; 32]);

/// A credential that opens a session, how to create it, and the uses that it never has.
type Token = (&'static str, fn(&mut Club) -> Vec<u8>, &'static [&'static str]);

pub(super) const TOKENS: &[Token] = &[
    ("a login", |it| it.log_in_phone().1.token, &[]),
    (
        "an approved device",
        |it| {
            let waiting = AwaitApproval::new([3; 32], "tablet".into());
            assert!(
                it.log_in_by(&waiting).is_none()
                    && it.call(it.phone, &ApproveDevice::new(waiting.code()))
            );
            it.approved = devices(&mut it.world, it.bob)
                .iter()
                .find(|it| it.name == "tablet")
                .map(|it| it.id);
            it.log_in_by(&waiting).unwrap().1.token
        },
        &[],
    ),
    (
        "an app password",
        |it| {
            let password = app_password(it);
            log_in(&mut it.world, 1, "bob", password.reveal()).unwrap().1.token
        },
        &[],
    ),
    (
        "a certificate",
        |it| {
            it.call(it.phone, &AddCertificate(CERTIFICATE));
            it.world.replica.certificate_login("bob", CERTIFICATE).unwrap().token
        },
        &[],
    ),
    (
        "an API token",
        |it| api_token(it).reveal().into(),
        &[
            "pins",
            "list of files",
            "export",
            "unread items",
            "threads",
            "read the topic",
            "set the topic",
        ],
    ),
];

fn app_password(it: &mut Club) -> Secret {
    it.query::<AppPassword>(it.phone, &CreateAppPassword::new("IRC".into())).unwrap().password
}

fn api_token(it: &mut Club) -> Secret {
    it.query::<CreatedApiToken>(it.phone, &CreateApiToken::new("bot".into())).unwrap().secret
}

impl Club {
    /// Returns whether the token is accepted.
    pub(super) fn attach(&mut self, token: &[u8]) -> bool {
        self.user = self.world.attach(Attach { token: token.into(), nick: None, ..guest("") });
        let is_welcomed = self.world.transcript(self.user).concat().contains("welcome");
        self.open(Mode::Watch);
        is_welcomed
    }
}

/// A credential with one use.
pub(super) struct SingleUse {
    pub(super) name: &'static str,
    /// The roles that can create it.
    pub(super) roles: &'static [&'static str],
    /// The losses after which it is meant to work.
    pub(super) survives: &'static [&'static str],
    pub(super) create: fn(&mut Club) -> Secret,
    /// Whether its list shows it as working, if anyone can still get that list.
    pub(super) is_listed: fn(&mut Club) -> Option<bool>,
    pub(super) works: fn(&mut Club, Secret) -> bool,
}

const ALL: &[&str] = &["member", "moderator", "founder", "administrator", "owner"];
const MODERATORS: &[&str] = &["moderator", "founder", "owner"];
const ROOM_LOSSES: &[&str] = &["leave", "leave last", "kick", "ban", "room deletion"];

pub(super) const SECRETS: &[SingleUse] = &[
    SingleUse {
        name: "app password",
        roles: ALL,
        survives: ROOM_LOSSES,
        create: app_password,
        is_listed: |it| {
            Some(
                devices(&mut it.world, it.bob)
                    .iter()
                    .any(|it| it.name.starts_with(APP_PASSWORD_PREFIX)),
            )
        },
        works: |it, password| {
            log_in(&mut it.world, 1, "bob", password.reveal())
                .is_ok_and(|(_, login)| it.attach(&login.token))
        },
    },
    SingleUse {
        name: "API token",
        roles: ALL,
        survives: ROOM_LOSSES,
        create: api_token,
        is_listed: |it| {
            Some(!it.query::<ApiTokenList>(it.bob, &ListApiTokens::default())?.tokens.is_empty())
        },
        works: |it, token| it.attach(token.reveal().as_bytes()),
    },
    SingleUse {
        name: "certificate",
        roles: ALL,
        survives: ROOM_LOSSES,
        create: |it| {
            it.call(it.phone, &AddCertificate(CERTIFICATE));
            Secret::default()
        },
        is_listed: |it| {
            Some(devices(&mut it.world, it.bob).iter().any(|it| it.id == CERTIFICATE.device()))
        },
        works: |it, _| {
            it.world
                .replica
                .certificate_login("bob", CERTIFICATE)
                .is_some_and(|login| it.attach(&login.token))
        },
    },
    SingleUse {
        name: "push subscription",
        roles: ALL,
        survives: &[],
        create: |it| {
            it.world.replica.enable_push(PushSettings::new(vec![4], Vec::new()));
            it.call(
                it.phone,
                &SubscribePush::new(Subscription::new(
                    "https://web.push.apple.com/1".into(),
                    vec![4; 65],
                    vec![0; 16],
                )),
            );
            Secret::default()
        },
        is_listed: |_| None,
        works: |it, _| {
            it.world.send_message(it.ann, room("club"), 1002, "@bob");
            it.world.pass_ms(4000);
            it.world.replica.poll_push().is_some()
        },
    },
    SingleUse {
        name: "file ticket",
        roles: ALL,
        survives: &["room deletion"],
        create: |it| {
            let request = GetFileTickets::new(club(), vec![it.message.into()]);
            Secret::new(it.query::<FileTickets>(it.phone, &request).unwrap().files.remove(0).ticket)
        },
        is_listed: |_| None,
        // After a room's deletion, the ticket's file is gone.
        works: |it, ticket| {
            let replica = &it.world.replica;
            FileTicket::open(ticket.reveal(), &replica.node.config.token_key).is_some_and(
                |ticket| replica.authorize_transfer(it.world.now, &ticket, None).is_ok(),
            )
        },
    },
    SingleUse {
        name: "invitation",
        roles: MODERATORS,
        survives: &[],
        create: |it| {
            it.query::<InvitationIs>(
                it.phone,
                &Invite { room: Some(club()), until_ms: WALL_MS + 3_600_000, people: 1 },
            )
            .unwrap()
            .secret
        },
        is_listed: |it| {
            Some(!it.query::<InvitationList>(it.bob, &ListInvitations {})?.invitations.is_empty())
        },
        works: |it, secret| {
            let (eve, _) = it.world.guest("eve");
            it.call(eve, &UseInvitation { secret })
        },
    },
    SingleUse {
        name: "personal invitation",
        roles: &["owner"],
        survives: ROOM_LOSSES,
        create: |it| {
            let user = ImportedUser::new("U1".into(), "eve".into(), false);
            it.world.replica.import_user(it.world.now, "slack", &user).unwrap();
            it.world.run_until_idle();
            let request = InviteIdentities::new(
                vec![AccountId::imported("slack", "U1")],
                WALL_MS + 3_600_000,
            );
            it.query::<PersonalInvitations>(it.phone, &request)
                .unwrap()
                .invitations
                .remove(0)
                .secret
        },
        is_listed: |it| {
            let list: IdentityList = it.query(it.bob, &ListIdentities::default())?;
            Some(!list.identities[0].details.invitations.is_empty())
        },
        works: |it, secret| {
            let (eve, _) = it.world.guest("eve");
            it.call(eve, &ClaimIdentity::new(secret))
        },
    },
    SingleUse {
        name: "webhook",
        roles: MODERATORS,
        survives: &[
            "leave",
            "leave last",
            "account deletion",
            "device revocation",
            "password change",
            "enrolment",
            "linking",
        ],
        create: |it| {
            it.world.input(Input::WebAddresses(vec![(
                ServerName::new("s1").unwrap(),
                Some("https://chat.example".into()),
            )]));
            let created: CreatedWebhook =
                it.query(it.phone, &CreateWebhook::new(club(), String::new())).unwrap();
            Secret::new(created.urls[0].reveal().rsplit_once('/').unwrap().1)
        },
        is_listed: |it| {
            Some(
                it.query::<WebhookList>(it.ann, &ListWebhooks::new(club()))?
                    .webhooks
                    .iter()
                    .any(|it| !it.is_paused),
            )
        },
        works: |it, secret| {
            let sender = it.world.session();
            it.call(sender, &PostWebhook::new(secret, "alert".into(), None))
        },
    },
    SingleUse {
        name: "reset link",
        roles: &["owner"],
        survives: ROOM_LOSSES,
        create: |it| {
            let account = it.world.replica.chat.state.account("ann").unwrap();
            it.query::<ResetLink>(it.phone, &MakeResetLink { account }).unwrap().secret
        },
        is_listed: |it| {
            Some(it.query::<ResetLinkInfo>(it.bob, &ListResetLinks::default()).is_some())
        },
        works: |it, secret| {
            let session = it.world.session();
            let password = Secret::new(PASSWORD);
            it.query::<LoggedIn>(
                session,
                &ResetPassword { secret, password, device: "tablet".into() },
            )
            .is_some()
        },
    },
];
