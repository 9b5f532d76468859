//! Emails: the requests about them, and their links as credentials.

use chatty_core::chat::email::{Email, EmailContent};
use chatty_core::chat::features::account::email::{ConfirmEmail, SetEmail};
use chatty_core::chat::features::account::reset::ResetPassword;
use chatty_core::types::secret::Secret;

use super::draw::{Draw, password};
use super::model::{Holder, Inactivity, Pool, Subject};
use super::{Explorer, Rule};

/// An address that a user has asked for.
#[derive(Clone, Debug)]
pub(super) struct Address {
    number: u64,
    pub(super) by: Holder,
}

#[derive(Clone, Debug)]
pub(super) struct EmailLink {
    pub(super) secret: Secret,
    to: Address,
    /// How many passwords the account had had when it was sent.
    password: usize,
}

#[derive(Clone, Default)]
pub(super) struct EmailLinks {
    pub(super) confirmations: Pool<EmailLink>,
    resets: Pool<EmailLink>,
    pub(super) unsubscriptions: Pool<EmailLink>,
}

impl Explorer {
    /// Takes the links from the emails that were sent.
    pub(super) fn collect_email_links(&mut self) {
        for (server, Email { to, content, message_id, .. }) in
            std::mem::take(&mut self.cluster.emails)
        {
            let Some(to) = self.model.addresses.get(&to).cloned() else { continue };
            let password = self.knowledge(server).last(Subject::Password(to.by.account)).1;
            let links = &mut self.model.email_links;
            let (pool, secret) = match content {
                EmailContent::Confirmation { secret, .. } => (&mut links.confirmations, secret),
                EmailContent::Reset { secret, .. } => (&mut links.resets, secret),
                EmailContent::Missed { unsubscribe, .. } => {
                    (&mut links.unsubscriptions, unsubscribe)
                }
                _ => continue,
            };
            pool.push((message_id as u64, EmailLink { secret, to, password }));
        }
    }
}

impl Draw<'_> {
    pub(super) fn address_change(&mut self) -> SetEmail {
        let number = self.number();
        let me = self.me;
        let address = (!self.one_in(4)).then(|| format!("a{number}@example.org"));
        if let Some((address, by)) = address.clone().zip(self.holder.clone()) {
            self.explorer.model.addresses.insert(address, Address { number, by });
        } else if self.knowledge().holds(Subject::Address(me)) {
            self.sets(Subject::Address(me), false);
            self.is_audited();
        }
        SetEmail::new(address, password(self.knowledge().value(Subject::Password(me))), "de".into())
    }

    pub(super) fn confirmation(&mut self) -> Option<ConfirmEmail> {
        let Explorer { dice, model, .. } = &mut *self.explorer;
        let EmailLink { secret, to, .. } = dice.pick(&model.email_links.confirmations)?.1.clone();
        self.intent.objection = self.knowledge().objection(&to.by, "an address is confirmed for");
        self.sets(Subject::Address(to.by.account), to.number);
        self.is_audited();
        Some(ConfirmEmail::new(secret))
    }

    pub(super) fn emailed_reset(&mut self) -> Option<ResetPassword> {
        let Explorer { dice, model, .. } = &mut *self.explorer;
        let link = dice.pick(&model.email_links.resets).filter(|_| dice.flip())?.1.clone();
        let known = self.knowledge();
        let account = link.to.by.account;
        let objections = [
            (
                known.value(Subject::Address(account)) != link.to.number,
                Rule::Credentials,
                "for a former address",
            ),
            (
                known.last(Subject::Password(account)).1 > link.password,
                Rule::Credentials,
                "for a former password",
            ),
            (known.is_owner(account), Rule::Authority, "for the owner"),
            (known.holds(Subject::Linked(account)), Rule::Scope, "for an account of the provider"),
            (
                known.inactivity(account) == Some(Inactivity::Suspended),
                Rule::Inactive,
                "in a suspension",
            ),
        ];
        self.intent.needs_code = known.holds(Subject::Factor(account));

        let objection = objections.into_iter().find(|(holds, ..)| *holds);
        self.intent.objection =
            objection.map(|(_, rule, what)| (rule, format!("an emailed reset link works {what}")));
        let number = self.number();
        self.sets(Subject::Password(account), number);
        self.is_audited();
        Some(ResetPassword {
            secret: link.secret,
            password: password(number),
            device: self.device(),
        })
    }
}
