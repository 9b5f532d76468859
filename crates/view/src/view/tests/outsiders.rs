//! Email and external members.

use chatty_protocol::features::account::email::{
    EmailInvitation, EmailPersonalInvitations, EmailStatus, InvitationsEmailed,
};
use chatty_protocol::features::admin::external::{External, ExternalAccounts, ExternalStatus};
use chatty_protocol::features::admin::identities::{IdentityList, ImportedIdentity};
use chatty_protocol::features::invite::{INVITEES_MAX, InvitationIs, InviteIdentities};
use chatty_protocol::types::secret::Secret;

use super::*;
use crate::model::{AccountAction, EmailAction, RequestStatus};

fn connected() -> TestFrontEnd {
    TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![])
}

fn email(action: EmailAction) -> Action {
    Action::Account(AccountAction::Email(action))
}

pub(super) fn external_status(is_external: bool) -> Item {
    ExternalStatus::new(is_external.then(External::default)).to_item()
}

#[test]
fn email_is_offered_only_while_the_server_has_it() {
    let mut front_end = connected();
    assert_eq!(front_end.screen().email, None);
    for is_enabled in [true, false] {
        let mut status = EmailStatus::default();
        status.is_enabled = is_enabled;
        front_end.item(status.to_item());
        assert_eq!(front_end.screen().email.is_some(), is_enabled);
    }
}

#[test]
fn the_latest_invitation_is_mailed() {
    let mut front_end = connected();
    let secret = Secret::of(&[7; 16]);
    let created = InvitationIs { secret: secret.clone(), links: Vec::new() };
    front_end.item(created.to_item());
    let addresses = vec!["bob@example.org".to_owned()];
    let language = "de".to_owned();
    let expected = EmailInvitation::new(secret, addresses.clone(), language.clone());
    front_end.act(email(EmailAction::SendInvitation { addresses, language }));
    assert_eq!(front_end.requested::<EmailInvitation>(), [expected]);
}

#[test]
fn identities_are_invited_and_mailed_in_batches() {
    let mut front_end = connected();
    let identities: Vec<_> = (0..=INVITEES_MAX as u128).map(AccountId::new).collect();
    let batches: Vec<_> = identities.chunks(INVITEES_MAX).map(<[_]>::to_vec).collect();
    front_end.act(email(EmailAction::InviteIdentities { identities, language: "de".into() }));
    let invited = front_end.requested::<InviteIdentities>().into_iter().map(|it| it.identities);
    assert_eq!(invited.collect::<Vec<_>>(), batches);
    let mailed = front_end.requested::<EmailPersonalInvitations>().into_iter();
    assert_eq!(mailed.map(|it| it.identities).collect::<Vec<_>>(), batches);
    for batch in batches {
        front_end.item(InvitationsEmailed::new(batch).to_item());
    }
    let state = front_end.view.account();
    assert_eq!((&state.status, state.emailed_identities), (&RequestStatus::Done, INVITEES_MAX + 1));
}

#[test]
fn external_accounts_apply_only_to_the_list_that_follows() {
    let mut front_end = connected();
    let mut list = IdentityList::default();
    let mut identity = ImportedIdentity::default();
    identity.id = COOK;
    list.identities.push(identity);
    front_end.item(Item::Fact(ExternalAccounts::new(vec![(COOK, External::default())]).to_raw()));
    for is_external in [true, false] {
        front_end.item(list.to_item());
        assert_eq!(front_end.view.account().identities[0].is_external, is_external);
    }
}

#[test]
fn external_member_is_not_offered_to_add_people() {
    let mut front_end = connected();
    for is_external in [true, false] {
        front_end.item(external_status(is_external));
        let screen = front_end.screen();
        assert_eq!(screen.chat.external.is_some(), is_external);
        assert_eq!(screen.active.unwrap().can_add_people, !is_external);
    }
}

#[test]
fn external_member_without_rooms_waits_in_their_notes() {
    let mut front_end = connected();
    front_end.item(external_status(true));
    front_end.act(Action::Leave(room("deck")));
    assert_eq!(front_end.screen().active.unwrap().id, ConversationId::Person(ME));
    assert!(front_end.opens.iter().all(|(_, mode)| *mode != Mode::Join));
    front_end.receive_listing(listed("galley", 0, 0));
    assert_eq!(
        (front_end.screen().active.unwrap().id, front_end.list().len()),
        (room("galley"), 1)
    );
}
