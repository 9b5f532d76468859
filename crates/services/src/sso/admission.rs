//! Decides which of the identity provider's users may log in, and which are administrators.

use super::claims::Claims;
use super::error::ErrorKind::{NotAdmitted, TooManyGroups};
use super::error::SsoError;

/// The operator's rules for who may log in. A user needs to match only one group or domain.
pub(super) struct Admission {
    /// Whether everyone with an account at the provider is admitted.
    pub(super) is_open: bool,
    pub(super) groups: Vec<String>,
    pub(super) domains: Vec<String>,
    pub(super) admin_group: Option<String>,
    /// The name of the claim that lists a user's groups.
    pub(super) groups_claim: String,
    /// Google needs its own check of the domain. A personal Google account can have a verified
    /// address at any domain, and keeps it when its owner leaves the company. Only the `hd` claim
    /// names the domain that manages the account.
    pub(super) is_google: bool,
}

impl Admission {
    pub(super) const fn uses_groups(&self) -> bool {
        !self.groups.is_empty() || self.admin_group.is_some()
    }

    /// Whether the user is in a group. Keycloak sends groups as paths, so `/staff` matches `staff`.
    fn is_member(&self, claims: &Claims, group: &str) -> bool {
        let groups = claims.list(&self.groups_claim);
        groups.iter().any(|own| *own == group || own.strip_prefix('/') == Some(group))
    }

    pub(super) fn is_admin(&self, claims: &Claims) -> bool {
        self.admin_group.as_ref().is_some_and(|group| self.is_member(claims, group))
    }

    /// Fails with the reasons if the user may not log in.
    pub(super) fn check(&self, claims: &Claims) -> Result<(), SsoError> {
        let domain = if self.is_google { claims.text("hd") } else { claims.verified_domain() };
        if self.is_open
            || self.groups.iter().any(|group| self.is_member(claims, group))
            || domain.is_some_and(|domain| self.admits_domain(domain))
        {
            return Ok(());
        }
        Err(self.refusal(claims, domain))
    }

    fn admits_domain(&self, domain: &str) -> bool {
        self.domains.iter().any(|allowed| allowed.eq_ignore_ascii_case(domain))
    }

    /// Explains why a user with these claims and this domain is not admitted.
    fn refusal(&self, claims: &Claims, domain: Option<&str>) -> SsoError {
        let mut reasons: Vec<String> = Vec::new();
        if !self.groups.is_empty() {
            reasons.push(match claims.get(&self.groups_claim) {
                Some(groups) => format!("none of the user's groups is admitted: {groups}"),
                None if self.groups_claim == "groups" && claims.has_group_overage() => {
                    return TooManyGroups.error(
                        "the provider sent no groups because the user has too many; in Entra, send only the groups \
                         that are assigned to the application, or use app roles",
                    );
                }
                None => format!("the provider sent no `{}` claim", self.groups_claim),
            });
        }

        if !self.domains.is_empty() {
            reasons.push(match domain {
                Some(domain) => format!("the domain {domain} is not admitted"),
                None if self.is_google => "the account is not part of a Google Workspace".into(),
                None => "the provider sent no email address with `email_verified`".into(),
            });
        }
        NotAdmitted.error(reasons.join(", and "))
    }

    /// Who is admitted, for the operator.
    pub(super) fn describe(&self) -> String {
        if self.is_open {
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
            is_open: true,
            groups: Vec::new(),
            domains: Vec::new(),
            admin_group: Some("ops".into()),
            groups_claim: "realm_access.roles".into(),
            is_google: false,
        };
        let is_admin =
            |roles| admission.is_admin(&Claims(vec![json!({"realm_access": {"roles": roles}})]));
        assert_eq!(
            [json!(["a", "/ops"]), json!("ops"), json!({"ops": {}})].map(is_admin),
            [true; 3]
        );
        assert_eq!(
            [json!(["/a/ops", "Ops"]), json!("devops"), json!(null)].map(is_admin),
            [false; 3]
        );
    }
}
