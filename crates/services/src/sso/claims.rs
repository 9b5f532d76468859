//! Reads the claims that the identity provider makes about a user. A *claim* is a named JSON value,
//! such as `"email": "ann@example.org"`. OpenID Connect defines most of the names used here.
//!
//! A login yields claims from up to two *sources*: the signed ID token, and the response of the
//! provider's UserInfo endpoint. `admission.rs` decides from the claims whether the user may log
//! in, and [`Claims::identity`] extracts the details for their account.

use chatty_core::chat::features::account::provider::ProviderIdentity;
use serde_json::Value;

/// All the claims about one user, from one login.
pub(super) struct Claims {
    /// One JSON object for each source: first the verified ID token, then the UserInfo response if
    /// there is one. If both have a claim, the ID token's value is used.
    pub(super) sources: Vec<Value>,
}

impl Claims {
    /// Finds a claim by its name, or by a path into nested objects, such as `realm_access.roles`.
    /// A claim whose value is `null` counts as missing.
    pub(super) fn get(&self, name: &str) -> Option<&Value> {
        self.sources.iter().find_map(|source| {
            // A name can contain dots itself, so it is only read as a path if no claim has it.
            let follow_path = || name.split('.').try_fold(source, |object, key| object.get(key));
            source.get(name).or_else(follow_path).filter(|claim| !claim.is_null())
        })
    }

    /// Returns the text of a claim, or `None` if the claim is missing, empty or not a string.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.get(name)?.as_str().filter(|text| !text.is_empty())
    }

    /// Returns the text of each named claim that has one, in the order of `names`.
    fn texts(&self, names: &[&str]) -> Vec<&str> {
        names.iter().filter_map(|name| self.text(name)).collect()
    }

    /// Returns the items of a claim that is a list, such as the user's groups. Most providers send
    /// an array. Some send a single item as a string, and the provider Zitadel sends roles as the
    /// keys of an object.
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
        self.sources
            .iter()
            .filter(|source| source["email_verified"] == true)
            .filter_map(|source| source["email"].as_str())
            .find(|address| address.contains('@'))
    }

    /// The domain of the user's email address, if that address is verified.
    pub(super) fn verified_domain(&self) -> Option<&str> {
        let (_, domain) = self.verified_email()?.rsplit_once('@')?;
        Some(domain)
    }

    /// Whether the provider Microsoft Entra has left out the groups because the user has too many.
    /// Entra calls that an overage, and marks it with one of two other claims.
    pub(super) fn has_group_overage(&self) -> bool {
        self.get("_claim_names.groups").or_else(|| self.get("hasgroups")).is_some()
    }

    /// Collects the details for the user's account. `issuer` is the URL that identifies the
    /// provider. A missing detail is left empty, and the caller has to set `is_admin`.
    pub(super) fn identity(&self, issuer: &str) -> ProviderIdentity {
        // The subject is the provider's permanent ID of the user.
        let subject = self.text("sub").unwrap_or_default();
        let mut identity = ProviderIdentity::new(issuer, subject);

        let user_name_candidates = self.texts(&["preferred_username", "nickname", "email"]);
        identity.user_name = user_name_candidates.first().copied().unwrap_or_default().into();
        identity.full_name = match self.text("name") {
            Some(name) => name.into(),
            None => self.texts(&["given_name", "family_name"]).join(" "),
        };
        identity.time_zone = self.text("zoneinfo").unwrap_or_default().into();
        identity.email = self.verified_email().unwrap_or_default().into();
        identity
    }
}
