//! Decides which of the identity provider's users may log in, and which are administrators.
//!
//! The provider has already authenticated the user, and has sent *claims* about them: named JSON
//! values, such as their groups and their email address. The user is *admitted* if those claims
//! match the rules that the operator has set in the `sso.*` settings. Each login checks this.
//!
//! Keycloak, Microsoft Entra and Google are providers that need special handling.

use super::claims::Claims;
use super::error::ErrorKind::{NotAdmitted, TooManyGroups};
use super::error::SsoError;

/// The operator's rules for who may log in. A user needs to match only one group or domain.
pub(super) struct Admission {
    /// Whether everyone with an account at the provider is admitted.
    pub(super) admits_everyone: bool,
    /// The groups whose members are admitted.
    pub(super) groups: Vec<String>,
    /// The email domains whose users are admitted. Subdomains do not match.
    pub(super) domains: Vec<String>,
    /// The group whose members are administrators. Being in it does not admit a user.
    pub(super) admin_group: Option<String>,
    /// The name of the claim that lists a user's groups.
    pub(super) groups_claim: String,
    /// Whether the provider is Google, where the email address does not prove a user's domain. A
    /// personal Google account can have a verified address at any domain, and keeps it when its
    /// owner leaves the company. Only the claim `hd` (hosted domain) names the domain that manages
    /// the account.
    pub(super) is_google: bool,
}

impl Admission {
    /// Whether any rule depends on a user's groups, so that the provider has to send them.
    pub(super) const fn uses_groups(&self) -> bool {
        !self.groups.is_empty() || self.admin_group.is_some()
    }

    /// Whether the user is in a group. Keycloak sends groups as paths, so `/staff` matches `staff`.
    fn is_member(&self, claims: &Claims, group: &str) -> bool {
        let user_groups = claims.list(&self.groups_claim);
        user_groups.iter().any(|name| *name == group || name.strip_prefix('/') == Some(group))
    }

    pub(super) fn is_admin(&self, claims: &Claims) -> bool {
        self.admin_group.as_ref().is_some_and(|group| self.is_member(claims, group))
    }

    /// Checks that the user is admitted. If they are not, the error gives the reasons.
    pub(super) fn check(&self, claims: &Claims) -> Result<(), SsoError> {
        let user_domain = if self.is_google { claims.text("hd") } else { claims.verified_domain() };
        let is_admitted = self.admits_everyone
            || self.groups.iter().any(|group| self.is_member(claims, group))
            || user_domain.is_some_and(|domain| self.admits_domain(domain));
        if is_admitted { Ok(()) } else { Err(self.explain_refusal(claims, user_domain)) }
    }

    fn admits_domain(&self, domain: &str) -> bool {
        self.domains.iter().any(|admitted| admitted.eq_ignore_ascii_case(domain))
    }

    /// Creates the error for a user who is not admitted. It says why the groups did not match, and
    /// why the domains did not. `user_domain` is `None` if the claims prove no domain.
    fn explain_refusal(&self, claims: &Claims, user_domain: Option<&str>) -> SsoError {
        let mut reasons: Vec<String> = Vec::new();

        if !self.groups.is_empty() {
            let user_groups = claims.get(&self.groups_claim);

            // Entra omits the claim `groups` for a user in too many groups. That user may well be
            // in an admitted group, so the error has its own kind.
            if user_groups.is_none() && self.groups_claim == "groups" && claims.has_group_overage()
            {
                return TooManyGroups.error(
                    "the provider sent no groups because the user has too many; in Entra, send \
                     only the groups that are assigned to the application, or use app roles",
                );
            }

            reasons.push(match user_groups {
                Some(groups) => format!("none of the user's groups is admitted: {groups}"),
                None => format!("the provider sent no `{}` claim", self.groups_claim),
            });
        }

        if !self.domains.is_empty() {
            reasons.push(match user_domain {
                Some(domain) => format!("the domain {domain} is not admitted"),
                None if self.is_google => "the account is not part of a Google Workspace".into(),
                None => "the provider sent no email address with `email_verified`".into(),
            });
        }

        NotAdmitted.error(reasons.join(", and "))
    }

    /// Describes who is admitted, in words for the operator.
    pub(super) fn describe(&self) -> String {
        if self.admits_everyone {
            let accounts =
                if self.is_google { "any Google account" } else { "an account at the provider" };
            return format!("everyone who has {accounts}");
        }

        let groups = self.groups.iter().map(|group| format!("the group {group}"));
        let domains = self.domains.iter().map(|domain| format!("verified addresses at {domain}"));
        groups.chain(domains).collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_admin_group_makes_an_administrator() {
        let admission = Admission {
            admits_everyone: true,
            groups: Vec::new(),
            domains: Vec::new(),
            admin_group: Some("ops".into()),
            groups_claim: "realm_access.roles".into(),
            is_google: false,
        };
        let is_admin = |roles| {
            let id_token = json!({"realm_access": {"roles": roles}});
            admission.is_admin(&Claims { sources: vec![id_token] })
        };

        // The claim can be an array, a single string, or an object whose keys are the groups.
        assert_eq!(
            [json!(["a", "/ops"]), json!("ops"), json!({"ops": {}})].map(is_admin),
            [true; 3]
        );

        // Only the whole name matches, and case matters.
        assert_eq!(
            [json!(["/a/ops", "Ops"]), json!("devops"), json!(null)].map(is_admin),
            [false; 3]
        );
    }
}
