//! Administrators, their list of accounts, and the audit log.

use chatty_protocol::features::admin::account_list::{AccountInfo, AccountPage, ListAccounts};
use chatty_protocol::features::admin::administrators::{AdministratorStatus, SetAdministrator};
use chatty_protocol::features::admin::audit::{AuditCategory, AuditEntry, AuditPage, ReadAuditLog};
use chatty_protocol::features::admin::census::{Kind, Resident, Seen};
use chatty_protocol::features::admin::chat_name::ChatInfo;
use chatty_protocol::features::profiles::DirectoryPosition;
use chatty_protocol::time::Key;

use super::*;
use crate::model::{AccountAction, AccountFilter, RequestStatus};

fn administrator() -> TestFrontEnd {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let deck = Place { room: RoomId::public("deck"), name: "deck".into(), members: 1, ops: 1 };
    front_end.cluster_rooms = vec![deck];
    front_end.item(AdministratorStatus::new(true).to_item());
    front_end.item(ChatInfo::default().to_item());
    front_end
}

impl TestFrontEnd {
    fn search_accounts(&mut self, query: &str) {
        let query = query.to_owned();
        let filter = AccountFilter::All;
        self.act(Action::Account(AccountAction::LoadAccounts { query, filter }));
    }

    fn listed_nicks(&self) -> Vec<&str> {
        self.view.account().accounts.users.iter().map(|user| user.nick.as_str()).collect()
    }

    /// Answers the oldest pending request.
    fn answer_list(&mut self, page: &impl chatty_protocol::features::FeatureUpdate) {
        let request = self.reads.remove(0);
        self.item(page.to_item());
        self.item(Item::Done(Plain { request }));
    }

    /// Answers the `nth` request for accounts with one user.
    fn answer_accounts(&mut self, nth: usize, nick: &str, has_more: bool) {
        let mut page = AccountPage::default();
        let mut user = AccountInfo::default();
        user.account = AccountId::new(nth as u128);
        user.nick = nick.into();
        page.request = self.requested::<ListAccounts>().remove(nth);
        page.next = has_more.then(|| DirectoryPosition::new(nick.into(), user.account));
        page.accounts.push(user);
        self.answer_list(&page);
    }
}

#[test]
fn administrator_is_not_the_owner_and_forgets_the_lists_when_dismissed() {
    let mut front_end = administrator();
    front_end.act(Action::Account(AccountAction::LoadAccount));
    front_end.search_accounts("");
    front_end.answer_accounts(0, "ann", false);
    let state = front_end.view.account();
    assert!(state.chat.can_administer && !state.chat.is_owner && !state.is_owner);
    assert_eq!(front_end.listed_nicks(), ["ann"]);

    front_end.item(AdministratorStatus::new(false).to_item());
    assert!(!front_end.view.account().chat.can_administer);
    assert!(front_end.listed_nicks().is_empty());
}

#[test]
fn outdated_search_is_ignored_and_a_change_reloads_every_page() {
    let mut front_end = administrator();
    front_end.search_accounts("z");
    front_end.search_accounts("");
    front_end.answer_accounts(0, "zoe", false);
    assert!(front_end.listed_nicks().is_empty());
    front_end.answer_accounts(1, "ann", true);
    front_end.act(Action::Account(AccountAction::LoadMoreAccounts));
    front_end.answer_accounts(2, "bob", true);

    front_end.act(Action::Account(AccountAction::SetAdministrator(COOK, true)));
    assert_eq!(front_end.requested::<SetAdministrator>(), [SetAdministrator::new(COOK, true)]);
    front_end.answer_accounts(3, "amy", true);
    assert_eq!(front_end.listed_nicks(), ["ann", "bob"]);
    front_end.answer_accounts(4, "ann", true);
    assert_eq!(front_end.listed_nicks(), ["amy", "ann"]);
    assert!(front_end.reads.is_empty());
}

#[test]
fn older_server_is_searched_through_its_census_and_has_no_audit_log() {
    let mut front_end = administrator();
    let people = ["cook", "ann", "Bosun"].map(|nick| Resident {
        account: AccountId::new(nick.len() as u128),
        nick: nick.into(),
        kind: Kind::Guest,
        seen: Seen::Now,
        rooms: 0,
        rank: Rank::Member,
        suspended: None,
    });
    front_end.item(CensusPage { people: people.into(), rooms: vec![] }.to_item());
    front_end.search_accounts("@O");
    front_end.act(Action::Account(AccountAction::LoadAudit { category: None, user: None }));
    for request in std::mem::take(&mut front_end.reads) {
        front_end.item(refused(request, Code::Unknown));
    }
    assert_eq!(front_end.listed_nicks(), ["Bosun", "cook"]);
    let status = &front_end.view.account().audit.status;
    assert!(matches!(status, RequestStatus::Failed(reason) if reason.contains("upgraded")));
}

#[test]
fn audit_log_skips_empty_pages_and_keeps_its_filter() {
    let mut front_end = administrator();
    let category = Some("data".to_owned());
    let user = Some(COOK);
    front_end.act(Action::Account(AccountAction::LoadAudit { category, user }));
    let mut page = AuditPage::default();
    page.request = ReadAuditLog::new(Some(AuditCategory::Data), user, None);
    page.next = Some(Key::MAX);
    front_end.answer_list(&page);
    assert_eq!(front_end.view.account().audit.status, RequestStatus::Pending);

    page.request.before = page.next;
    page.is_complete = true;
    page.entries.push(AuditEntry::default());
    page.entries[0].action = "export-started".into();
    front_end.answer_list(&page);
    front_end.act(Action::Account(AccountAction::LoadOlderAudit));
    page.next = None;
    front_end.answer_list(&page);
    let log = &front_end.view.account().audit;
    assert_eq!((log.entries.len(), log.has_more, log.is_partial), (2, false, true));
    assert_eq!(log.entries[0].text, "A server operator started an export");
}
