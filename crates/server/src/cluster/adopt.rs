//! `chatty-server adopt`: converts a cluster with a fixed list of servers into one with a roster,
//! whose servers can change.
//!
//! The command runs on the cluster's *folder*, which `chatty-server init` made. That folder holds
//! the list, the servers' certificates, and the key of the cluster's certificate authority. A
//! server is *adopted* once it has received that key and a roster. The command first inspects every
//! server, and hands over nothing unless all are ready. It saves its progress in the folder, so it
//! can be repeated.
//!
//! A server is recognised by the key in its certificate. Once the certificate has expired, that key
//! proves nothing, because it may have been thrown away with an old disk. The operator must then
//! enter a confirmation code on that server, which gets the authority's key encrypted with the
//! code.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

use chatty_core::id::ServerName;
use chatty_core::types::roster::{Member, Roster, VOTERS_MAX};
use chatty_net::pki::Validity;
use chatty_net::{Authority, Connection, DialError, Trust};
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_services::config::Config;
use chatty_services::enrolment::adoption::{AuthorityKey, Confirmation, Inspection};
use chatty_services::enrolment::{self, CallError, Request};
use chatty_services::init::{self, Adoption, Layout};
use chatty_services::system::console::{print_err, print_out};
use clap::Args;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use x509_parser::prelude::{FromDer as _, X509Certificate};

use super::{Outcome, public_name, server_name};

/// The arguments of `adopt`.
#[derive(Debug, Default, Args)]
#[group(skip)]
pub(crate) struct Adopt {
    /// One DNS name with the addresses of all servers. It starts later URLs and links.
    #[arg(long, value_name = "NAME", value_parser = public_name)]
    pub(crate) public: Option<String>,
    /// Leave out this server, because it is down. Repeat for each one.
    #[arg(long, value_name = "NAME", value_parser = server_name, value_delimiter = ',')]
    pub(crate) without: Vec<ServerName>,
    /// On a server whose certificate has expired: enter the code that `adopt` printed.
    #[arg(long, value_name = "CODE", conflicts_with_all = ["public", "without"])]
    pub(crate) confirm: Option<Confirmation>,
}

/// Executes `adopt --confirm`: stores the code for each `running` server of this machine.
pub(crate) fn confirm(running: &[Config], code: Confirmation) -> Outcome {
    for config in running {
        code.save(config)?;
        print_out(format!("{}: confirmed; now repeat `chatty-server adopt`", config.name))?;
    }
    Ok(())
}

/// Executes `adopt` on the cluster's folder `dir`, and prints the result.
pub(crate) fn run(dir: &Path, options: &Adopt) -> Outcome {
    for name in hand_over(dir, options)? {
        print_err(format!(
            "{name} was left out. If it returns, repeat this command; otherwise run `chatty-server \
             remove {name}` on another server."
        ));
    }
    Ok(print_out("The cluster is adopted: its servers can change, and nothing needs renewing.")?)
}

/// Adopts the servers that are not adopted yet. Returns the names of those that still have a fixed
/// list afterwards, because `--without` left them out.
pub(crate) fn hand_over(dir: &Path, options: &Adopt) -> Outcome<Vec<ServerName>> {
    let layout = Layout::of(dir);
    // Without the lock, two commands at once could each make their own first roster.
    let folder = std::fs::File::open(dir).map_err(|error| format!("{}: {error}", dir.display()))?;
    folder.lock()?;

    let plan = Adoption::plan(&layout, options.public.clone())?;
    let first_roster = plan.view.roster.clone();
    if let Some(name) = options.without.iter().find(|name| first_roster.named(name).is_none()) {
        return Err(
            format!("--without {name}: the cluster in that folder has no such server").into()
        );
    }

    // An adoption that an earlier command began takes precedence over the new plan.
    let saved = Adoption::load(&layout)?;
    let is_first_run = saved.is_none();
    let adoption = saved.unwrap_or(plan);
    let authority = init::load_authority(&layout)?;
    let mut adopter = Adopter { layout, authority, adoption };
    let pending = adopter.inspect_all(&first_roster, &options.without, is_first_run)?;

    let public = &adopter.adoption.view.roster.public_name;
    if options.public.is_some() && options.public != *public {
        let name = public.as_deref().unwrap_or("none");
        return Err(format!("the public name was fixed when adopting began: {name}").into());
    }

    adopter.save()?;
    for (member, key) in pending {
        let view = adopter.adoption.view.clone();
        let name = &member.name;
        adopter
            .call(&member, &Request::Adopt { key, view })
            .map_err(|error| format!("{name} was not adopted: {error}. Repeat this command"))?;
        adopter.adoption.remaining.remove(&member.disk);
        adopter.save()?;
        print_err(format!("{name}: adopted"));
    }
    let left_out =
        first_roster.members.iter().filter(|member| adopter.adoption.awaits(member.disk));
    Ok(left_out.map(|member| member.name.clone()).collect())
}

/// The state of one `adopt` command.
struct Adopter {
    /// The paths in the cluster's folder.
    layout: Layout,
    authority: Authority,
    /// The newest known roster, and the disks of the servers that remain to be adopted.
    adoption: Adoption,
}

/// The reply of a server that proved to have the key which the folder lists for it.
struct Reply<T> {
    body: T,
    /// Whether the server's certificate has expired: the one that it showed, or the folder's copy.
    is_certificate_expired: bool,
}

impl Adopter {
    /// Records the adoption's progress in the folder.
    fn save(&self) -> Outcome {
        Ok(as_owner_of(self.layout.dir(), || self.adoption.save(&self.layout))?)
    }

    /// Inspects the members of `first_roster`, except those in `without`. Returns the ones that
    /// have to be adopted, each with the authority's key in the form to send to it.
    /// `is_first_run` says that the folder has no saved adoption yet.
    ///
    /// # Errors
    /// At least one server is not ready. The error lists the problems of all servers.
    fn inspect_all(
        &mut self,
        first_roster: &Roster,
        without: &[ServerName],
        is_first_run: bool,
    ) -> Outcome<Vec<(Member, AuthorityKey)>> {
        let mut inspected = Vec::new();
        for member in first_roster.members.iter().filter(|member| !without.contains(&member.name)) {
            if self.adoption.view.roster.member(member.disk).is_some() {
                inspected.push((member, self.inspect(member)));
            }
        }

        // An adopted server may have reported a newer roster, which no longer has a server that was
        // inspected before it.
        inspected.retain(|(member, _)| self.adoption.view.roster.member(member.disk).is_some());
        if inspected.is_empty() && is_first_run {
            return Err("--without leaves out all servers".into());
        }

        // The fixed lists are only compared with the planned roster while no server is adopted.
        let must_check_lists =
            is_first_run && self.adoption.remaining.len() == first_roster.members.len();
        let code = Confirmation::of(&self.authority);
        let mut pending = Vec::new();
        let mut problems = Vec::new();
        let mut unconfirmed = Vec::new();
        for (member, reply) in inspected {
            let name = &member.name;
            let checked = reply.and_then(|reply| {
                if must_check_lists {
                    check_fixed_list(first_roster, &reply.body)?;
                }
                Ok(reply)
            });

            match checked {
                Err(error) => problems.push(format!("{name}: {error}")),
                // The server is already adopted.
                Ok(reply) if reply.body.roster.is_some() => {}
                // The server has no roster, although the folder records that it was adopted.
                Ok(_) if !self.adoption.awaits(member.disk) => problems.push(format!(
                    "{name}: it has lost its data since it was adopted. Stop it, and run \
                     `chatty-server join --replace {name}` there"
                )),
                Ok(reply) if !reply.is_certificate_expired => {
                    pending.push((member.clone(), AuthorityKey::Plain(self.authority.key_pem())));
                }
                // The certificate has expired, but the operator has entered the code on the server.
                Ok(reply) if reply.body.confirmation == Some(code.digest()) => {
                    let key = Confirmation::seal(&self.authority).ok_or("encrypting failed")?;
                    pending.push((member.clone(), key));
                }
                Ok(_) => unconfirmed.push(name.as_str()),
            }
        }

        if !unconfirmed.is_empty() {
            problems.push(format!(
                "{}: the certificate has expired, so confirm that the server is yours. Run this on \
                 its machine, keep the code secret, and then repeat `adopt`:\n    chatty-server \
                 adopt --confirm {}",
                unconfirmed.join(", "),
                code.reveal()
            ));
        }

        if problems.is_empty() {
            return Ok(pending);
        }
        Err(format!("nothing was handed over:\n  {}", problems.join("\n  ")).into())
    }

    /// Asks a server to describe itself. If it is already adopted, this records that, and merges
    /// its roster into the adoption's.
    fn inspect(&mut self, member: &Member) -> Result<Reply<Inspection>, String> {
        let Reply { body, is_certificate_expired } = self.call(member, &Request::Inspect)?;
        let inspection: Inspection =
            serde_json::from_str(&body).map_err(|error| error.to_string())?;
        if let Some(signed) = &inspection.roster {
            if !signed.is_signed(&self.authority.roster_key(), member.disk) {
                return Err("this cluster's authority did not sign its server list".into());
            }
            self.adoption.learn(&signed.view);
            self.adoption.remaining.remove(&member.disk);
        }
        Ok(Reply { body: inspection, is_certificate_expired })
    }

    /// Sends a request to a member. Nothing is sent unless the server at its address has the key of
    /// the certificate that the folder issued for that member.
    fn call(&self, member: &Member, request: &Request) -> Result<Reply<String>, String> {
        let name = &member.name;
        let issued = init::current_certificate(&self.layout, member)
            .and_then(|pem| CertificateDer::from_pem_slice(pem.as_bytes()).ok())
            .ok_or_else(|| {
                let file = self.layout.server(name).cert();
                format!(
                    "{} is missing or from before a `reissue`. Copy the newest one there, or leave \
                     the server out with --without {name}",
                    file.display()
                )
            })?;

        let mut is_certificate_expired = has_expired(&issued);
        // This runs once the connection is open, before the request is sent.
        let recognize = |connection: &Connection| {
            let shown = certificate_of(connection).filter(|shown| has_same_key(shown, &issued));
            let shown = shown.ok_or_else(|| {
                format!(
                    "it does not have the newest key that this folder issued for {name}. Leave it \
                     out with --without {name}, and later run `chatty-server join --replace \
                     {name}` there"
                )
            })?;
            is_certificate_expired |= has_expired(&shown);
            Ok(())
        };

        // Unlike other connections, this one accepts an expired certificate.
        let trust = Trust::for_adoption(self.authority.fingerprint());
        let trust = trust.map_err(|error| error.to_string())?;
        let address = self.adoption.view.address(member);
        let report = |line: &str| print_err(format!("{name}: {line}"));
        match enrolment::call_checked(address, &trust, recognize, request, report) {
            Ok(body) => Ok(Reply { body, is_certificate_expired }),
            Err(CallError::Dial(DialError::Unintelligible { .. })) => {
                Err("it runs an older version of chatty-server; upgrade and restart it first"
                    .into())
            }
            Err(CallError::Dial(error)) => {
                Err(format!("{error} (if it is down for long, add --without {name})"))
            }
            Err(error) => Err(error.to_string()),
        }
    }
}

/// Checks that the planned first `roster` agrees with the fixed list that a server reports, and
/// with the certificates that the server has seen.
fn check_fixed_list(roster: &Roster, server: &Inspection) -> Result<(), String> {
    // The voters of a fixed list are its first servers.
    let voters: BTreeSet<ServerName> = server.servers.iter().take(VOTERS_MAX).cloned().collect();
    let has_all = server.servers.iter().all(|name| roster.named(name).is_some());
    if voters != roster.voters || !has_all {
        return Err("[[servers]] in its server.toml differs from the list that `init` made".into());
    }

    // Each `reissue` gives a server a certificate of a higher generation.
    for (name, generation) in &server.generations {
        if roster.named(name).is_some_and(|member| member.generation < *generation) {
            return Err(format!(
                "it knows a newer certificate of {name} than this folder does. Use the folder in \
                 which `reissue` was last run"
            ));
        }
    }
    Ok(())
}

/// The certificate that the other side of a connection showed.
fn certificate_of(connection: &Connection) -> Option<CertificateDer<'static>> {
    let chain = connection.peer_identity()?.downcast::<Vec<CertificateDer<'static>>>().ok()?;
    chain.into_iter().next()
}

/// Whether two certificates can be parsed, and have the same public key.
fn has_same_key(one: &CertificateDer<'_>, other: &CertificateDer<'_>) -> bool {
    match (X509Certificate::from_der(one), X509Certificate::from_der(other)) {
        (Ok((_, one)), Ok((_, other))) => one.public_key().raw == other.public_key().raw,
        _ => false,
    }
}

/// Whether a certificate has expired. One that cannot be parsed counts as expired.
fn has_expired(certificate: &CertificateDer<'_>) -> bool {
    !Validity::of(certificate).is_ok_and(|validity| validity.not_after() >= SystemTime::now())
}
