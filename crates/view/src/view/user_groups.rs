//! User groups: named sets of users who can all be mentioned with one `@name`. This module lists
//! and changes them, and completes their names in the composer.

use chatty_protocol::client::Failure;
use chatty_protocol::features::members::user_groups::{
    ListUserGroups, RemoveUserGroup, SetUserGroup, UserGroupNames,
};
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::features::{Feature, FeatureUpdate, Query as _};
use chatty_protocol::session::RawUpdate;

use super::View;
use crate::model::{Author, RequestStatus, UserGroupAction, UserGroupSummary};
use crate::requests::RequestPurpose;
use crate::session::NO_CONVERSATION;
use crate::translation::translate;

impl View {
    /// Handles an update if it is about groups, and returns whether it was.
    pub(super) fn on_user_group_update(&mut self, update: &RawUpdate) -> bool {
        let me = self.session.me();
        let users = |all: Vec<(_, String)>| {
            all.iter().map(|(user, nick)| Author::new(*user, nick, *user == me)).collect()
        };

        if let Some(names) = UserGroupNames::read(update) {
            self.user_groups.names = names.groups;
        } else if let Some(list) = ListUserGroups::response_in(update) {
            let groups = list.groups.into_iter().map(|group| UserGroupSummary {
                name: group.name,
                members: users(group.members),
                editors: users(group.editors),
            });
            self.user_groups.groups = Some(groups.collect());
        } else {
            return false;
        }
        true
    }

    pub(super) fn act_on_user_groups(&mut self, action: UserGroupAction) {
        let users = |nicks: Vec<String>| nicks.into_iter().map(UserRef::Nick).collect();
        match action {
            UserGroupAction::Load => self.load_user_groups(RequestStatus::default()),
            UserGroupAction::Set(name, members, editors) => {
                self.change_user_group(&SetUserGroup::new(
                    name.trim().trim_start_matches('@').into(),
                    Some(users(members)),
                    editors.map(users),
                ));
            }
            UserGroupAction::Remove(name) => self.change_user_group(&RemoveUserGroup::new(name)),
        }
    }

    fn change_user_group(&mut self, request: &impl Feature) {
        self.user_groups.status = RequestStatus::Pending;
        self.session.request_feature(NO_CONVERSATION, RequestPurpose::ChangeUserGroup, request);
    }

    pub(super) fn on_user_group_changed(&mut self, failure: Option<&Failure>) {
        let status = match failure {
            None => RequestStatus::Done,
            Some(failure) => RequestStatus::Failed(translate(failure)),
        };
        self.load_user_groups(status);
    }

    fn load_user_groups(&mut self, status: RequestStatus) {
        self.user_groups.status = status;
        self.session.load(&ListUserGroups::default());
    }

    /// The group mentions that complete the last word of `before`, the text before the cursor.
    pub(super) fn complete_user_group(&self, before: &str) -> impl Iterator<Item = String> {
        let typed = before
            .rsplit(char::is_whitespace)
            .next()
            .and_then(|word| word.strip_prefix('@'))
            .map(str::to_lowercase);
        let names = self.user_groups.names.iter().map(|(name, _)| name);
        names
            .filter(move |name| {
                typed.as_ref().is_some_and(|typed| name.to_lowercase().starts_with(typed))
            })
            .map(|name| format!("@{name}"))
    }
}
