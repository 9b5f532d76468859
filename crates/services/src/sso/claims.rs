//! Reads the claims that the identity provider makes about a user, such as their name, their email
//! address and their groups.

use chatty_core::chat::features::account::provider::ProviderIdentity;
use serde_json::Value;

/// One JSON object for each source of claims: first the verified ID token, then the UserInfo
/// response if there is one. The first source that has a claim wins.
pub(super) struct Claims(pub(super) Vec<Value>);

impl Claims {
    /// Finds a claim by its name, or by a path such as `realm_access.roles`.
    pub(super) fn get(&self, name: &str) -> Option<&Value> {
        self.0.iter().find_map(|source| {
            let nested = || name.split('.').try_fold(source, |value, key| value.get(key));
            source.get(name).or_else(nested).filter(|claim| !claim.is_null())
        })
    }

    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.get(name)?.as_str().filter(|text| !text.is_empty())
    }

    /// The texts of those claims that are present, in the order of `names`.
    fn texts(&self, names: &[&str]) -> Vec<&str> {
        names.iter().filter_map(|name| self.text(name)).collect()
    }

    /// A claim's items. Some providers send a single one as a string, and Zitadel's roles are an
    /// object's keys.
    pub(super) fn list(&self, name: &str) -> Vec<&str> {
        match self.get(name) {
            Some(Value::Array(items)) => items.iter().filter_map(Value::as_str).collect(),
            Some(Value::Object(items)) => items.keys().map(String::as_str).collect(),
            Some(Value::String(item)) => vec![item],
            _ => Vec::new(),
        }
    }

    /// The user's email address, if the source that gives it also says that it is verified.
    fn verified_email(&self) -> Option<&str> {
        let verified = self.0.iter().filter(|source| source["email_verified"] == true);
        verified.filter_map(|source| source["email"].as_str()).find(|address| address.contains('@'))
    }

    pub(super) fn verified_domain(&self) -> Option<&str> {
        let (_, domain) = self.verified_email()?.rsplit_once('@')?;
        Some(domain)
    }

    /// Whether Microsoft Entra has left out the groups because there are too many.
    pub(super) fn has_group_overage(&self) -> bool {
        self.get("_claim_names.groups").or_else(|| self.get("hasgroups")).is_some()
    }

    pub(super) fn identity(&self, issuer: &str) -> ProviderIdentity {
        let mut identity = ProviderIdentity::new(issuer, self.text("sub").unwrap_or_default());
        let user_names = self.texts(&["preferred_username", "nickname", "email"]);
        identity.user_name = user_names.first().copied().unwrap_or_default().into();
        identity.full_name = match self.text("name") {
            Some(name) => name.into(),
            None => self.texts(&["given_name", "family_name"]).join(" "),
        };
        identity.time_zone = self.text("zoneinfo").unwrap_or_default().into();
        identity.email = self.verified_email().unwrap_or_default().into();
        identity
    }
}
