//! The server's side of the commands that read or change the roster, the list of the cluster's
//! servers: `invite`, `remove`, `recover`, `set-address` and `set-site`, among others.
//!
//! A member is identified by the ID of its disk, since another server may later take its name.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::config::Members;
use chatty_core::id::ServerName;
use chatty_core::io::DiskHealth;
use chatty_core::node::membership::{MemberStatus, Progress, RosterChange};
use chatty_core::node::observation::PeerObservation;
use chatty_core::node::setting_table::release_of;
use chatty_core::replica::Replica;
use chatty_core::session::{LinkState, ServerState};
use chatty_core::time::Now;
use chatty_core::types::audit::AuditAction;
use chatty_core::types::roster::{
    ClusterView, JoinTicket, Member, Stage, StoredRoster, client_key,
};
use chatty_core::types::secret::Secret;
use chatty_core::types::site::MAIN_SITE;
use chatty_runtime::system::random;
use tokio::io::AsyncWrite;

use super::OperatorContext;
use crate::control::{LinkSummary, Reply, RosterCommand};
use crate::enrolment::changes::{STOPPING, apply, await_link, follow, stored_roster};
use crate::enrolment::join_link::{JoinLink, VALID_MS};
use crate::identity::authority;
use crate::local_state::FormerServers;

/// How long a command waits for a link at a changed address before it reports that there is none.
const LINK_WAIT: Duration = Duration::from_secs(3);

/// Executes a command, and returns its final reply.
pub(super) async fn execute(
    command: RosterCommand,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<String, String> {
    let inbox = &context.inbox;
    let stored = stored_roster(inbox).await?;
    let view = &stored.view;
    match command {
        RosterCommand::Invite { places } => invite(places, &stored, context).await,
        RosterCommand::RevokeLinks => {
            apply(inbox, RosterChange::RevokeLinks(view.roster.link_epoch), caller).await?;
            Ok("All join links are revoked.".into())
        }
        RosterCommand::Remove { name } => remove(name, view, context, caller).await,
        RosterCommand::Recover { lost } => recover(lost, view, context, caller).await,
        RosterCommand::SetAddress { name, address } => {
            let disk = member(view, &name)?.disk;
            apply(inbox, RosterChange::SetAddress(disk, address.clone()), caller).await?;
            let is_linked = await_link(inbox, disk, true, LINK_WAIT).await;
            let note = if is_linked {
                ""
            } else {
                " It does not answer there yet; this server keeps trying."
            };
            Ok(format!("{name} is now at {address}.{note}"))
        }
        RosterCommand::SetClientAddress { name, address } => {
            let member = member(view, &name)?;
            // An empty address means that clients use the same one as the servers.
            let client_address =
                if address == view.address(member) { String::new() } else { address.clone() };
            let change = RosterChange::SetAddress(client_key(member.disk), client_address);
            apply(inbox, change, caller).await?;
            Ok(format!("Clients now reach {name} at {address}."))
        }
        RosterCommand::SetSite { name, site } => {
            let site_name = site.as_ref().map_or(MAIN_SITE, |site| site.name.as_str()).to_owned();
            let disk = member(view, &name)?.disk;
            apply(inbox, RosterChange::SetSite(disk, site), caller).await?;
            let servers = current_summary(context).await?;
            Ok(format!("{name} is now at the site {site_name}. {servers}"))
        }
        RosterCommand::AwaitReady => {
            follow(inbox, caller, |replica, _| readiness(replica)).await?;
            let view = &stored_roster(inbox).await?.view;
            warn_of_unlinked_voters(view, context, caller).await?;
            Ok(summary(view))
        }
    }
}

/// Creates a join link that admits `places` servers.
async fn invite(
    places: u8,
    stored: &StoredRoster,
    context: &OperatorContext,
) -> Result<String, String> {
    let view = &stored.view;
    let config = context.reloader.config();
    let authority = authority::load(&config).map_err(|error| error.to_string())?;
    let authority = authority.ok_or("the authority's key is missing")?.fingerprint();

    let now_ms =
        context.inbox.request(|replica, now| replica.time_ms(now)).await.ok_or(STOPPING)?;
    let id = random::bits64().map_err(|error| error.to_string())?;
    let epoch = view.roster.link_epoch;
    let expires_ms = now_ms.saturating_add(VALID_MS);
    let ticket = Secret::of(&JoinTicket { id, epoch, expires_ms, places }.seal(&stored.key));

    // Add the addresses for clients: a machine outside a container network reaches only these.
    let mut servers = view.servers();
    let members = Members::of(config.name.clone(), view);
    let outer = members.for_clients().iter().filter(|server| !servers.contains(server));
    servers.append(&mut outer.cloned().collect());
    servers.retain(|server| members.relies_on(&server.name));

    // This server is running, so it comes first.
    servers.sort_by_key(|server| server.name != config.name);
    let addresses = servers.into_iter().map(|server| server.addr).collect();

    context.audit(AuditAction::JoinLinkCreated, "").await;
    tracing::info!("created a join link");
    Ok(JoinLink { addresses, authority, ticket }.reveal())
}

/// Reads the roster again after a change, and returns its [`summary`].
async fn current_summary(context: &OperatorContext) -> Result<String, String> {
    let stored = stored_roster(&context.inbox).await?;
    Ok(summary(&stored.view))
}

/// Names the voters at other sites that this voter has no link to.
async fn warn_of_unlinked_voters(
    view: &ClusterView,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<(), String> {
    let members = Members::of(context.reloader.config().name.clone(), view);
    let me = &members.me;
    for Member { name, disk, .. } in &view.roster.members {
        if members.counts(me)
            && members.counts(name)
            && members.is_remote(name)
            && !await_link(&context.inbox, *disk, true, LINK_WAIT * 4).await
        {
            let warning = format!(
                "warning: {me} and {name} both vote, but can't link. Open the UDP port of one, or take \
                 its vote with `chatty-server set-site`."
            );
            Reply::Progress(warning).send(caller).await.map_err(|error| error.to_string())?;
        }
    }
    Ok(())
}

fn member<'a>(view: &'a ClusterView, name: &ServerName) -> Result<&'a Member, String> {
    view.roster.named(name).ok_or_else(|| format!("there is no server {name}. {}", summary(view)))
}

/// Removes a member from the roster, or stops expecting a former member to return.
async fn remove(
    name: ServerName,
    view: &ClusterView,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<String, String> {
    let inbox = &context.inbox;
    let data = &context.reloader.config().data;
    let mut former = FormerServers::read(data);
    if former.at_sites.remove(&name).is_some() || former.with_old_keys.remove(&name).is_some() {
        former.write(data).map_err(|error| error.to_string())?;
        return Ok(format!(
            "The {name} that was left out is no longer expected. {}",
            summary(view)
        ));
    }

    // A name that the replica knows but the roster lacks belongs to a removed server.
    let wanted = name.clone();
    let is_known = inbox
        .request(move |replica, _| replica.broadcast().holders().any(|old| old.slot == wanted));
    if is_known.await == Some(true) && view.roster.named(&name).is_none() {
        return Ok(format!("{name} has already been removed. {}", summary(view)));
    }

    let leaver = member(view, &name)?;
    let has_web_app = !context.reloader.config().web.listen.is_empty();
    let mut warnings = warnings(view, leaver, has_web_app);
    if view.site(leaver.disk).is_some() {
        if !await_link(inbox, leaver.disk, true, Duration::ZERO).await {
            warnings.push(format!("{name} is away. The messages that it has not sent stay there, unless it joins again."));
        }
        warnings.push(format!("the backups of {name} may have the cluster's keys. Delete them, or run `chatty-server recover --new-keys`."));
    }

    for warning in warnings {
        let warning = Reply::Progress(format!("warning: {warning}"));
        warning.send(caller).await.map_err(|error| error.to_string())?;
    }
    apply(inbox, RosterChange::Remove(leaver.disk), caller).await?;
    let servers = current_summary(context).await?;
    Ok(format!("{name} has been removed. {servers}"))
}

/// Starts a new era of the cluster without the `lost` servers. Each recovery begins one era.
async fn recover(
    mut lost: Vec<ServerName>,
    view: &ClusterView,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<String, String> {
    let inbox = &context.inbox;
    let known = inbox
        .request(|replica, _| replica.broadcast().holders().map(|old| old.slot.clone()).collect());
    let known: Vec<ServerName> = known.await.ok_or(STOPPING)?;

    // Skip the servers that were members once, but are no longer in the roster.
    let has_named_servers = !lost.is_empty();
    lost.retain(|name| view.roster.named(name).is_some() || !known.contains(name));

    // If all of them are gone already, this repeats a recovery, which may not have finished.
    let is_repeated = has_named_servers && lost.is_empty();
    let counter = view.roster.id.era.counter;
    let era = if is_repeated { counter.saturating_sub(1) } else { counter };
    let disks = lost.iter().map(|name| member(view, name).map(|found| found.disk));
    let change = RosterChange::Recover { era, lost: disks.collect::<Result<_, _>>()? };
    let data = &context.reloader.config().data;
    let applied = apply(inbox, change, caller).await;

    // Record the lost servers even after a failure, because the new era may have begun anyway.
    // Any that are still members are dropped from the record later.
    let mut former = FormerServers::read(data);
    former.add(view, |name| lost.contains(name));
    former.write(data).map_err(|error| error.to_string())?;
    applied?;

    let servers = current_summary(context).await?;
    Ok(format!(
        "Recovered. {servers}\nIf a lost server returns, it stops by itself; `chatty-server join` adds it \
         again with its messages."
    ))
}

/// Says what stops working when the leaving server's address goes away. A cluster with a public
/// name doesn't depend on that address.
fn warnings(view: &ClusterView, leaver: &Member, has_web_app: bool) -> Vec<String> {
    let members = &view.roster.members;
    if view.roster.public_name.is_some() || leaver.stage == Stage::Joining || members.len() == 1 {
        return Vec::new();
    }
    let name = &leaver.name;
    let address = view.address(leaver);

    // Members are in the order in which they joined, and later ones have higher generations.
    let is_last_founder = members.first() == Some(leaver)
        && members.iter().skip(1).all(|member| member.generation > 0);

    let mut warnings = Vec::new();
    if is_last_founder {
        warnings.push(format!(
            "{address} may be the last address in older cluster URLs. Scripts and older clients \
             need the new one from `chatty-server url` when they next start."
        ));
    }
    if has_web_app {
        warnings.push(format!(
            "browsers keep accounts by address, so guests who open the web app at {name} lose \
             theirs unless they have set a password."
        ));
    }
    warnings
}

/// Whether this server has become a full member and accepts clients.
fn readiness(replica: &Replica) -> Progress {
    let broadcast = replica.broadcast();
    let lag = broadcast.lag_with_imports();
    let has_links = broadcast.links_announced() > 0;

    // The caller reads the roster on disk next, so that one must be settled and up to date.
    let is_changing = replica.membership().saved().is_some_and(|stored| {
        stored.view.roster.next_voters.is_some()
            || Some(&stored.view.roster) != replica.membership().roster()
    });
    let files = replica.membership().marked_files();
    match (replica.membership().status(), replica.state()) {
        (MemberStatus::Member(Stage::Joining), _) if !has_links => {
            Progress::Working("connecting to the other servers".into())
        }
        (MemberStatus::Member(Stage::Joining), _) if files.count() > 0 => {
            Progress::Working(match lag {
                0 => files.to_string(),
                _ => format!("{files}; {lag} events left"),
            })
        }
        (MemberStatus::Member(_), ServerState::CatchingUp) => Progress::Working(match lag {
            0 => "waiting for the other servers".into(),
            _ => format!("copying data: {lag} events left"),
        }),
        (MemberStatus::Member(Stage::Full), _) if is_changing => {
            Progress::Working("finishing the change of voters".into())
        }
        (MemberStatus::Member(Stage::Full), _) => Progress::Done,
        _ => Progress::Refused("this server is being removed from the cluster".into()),
    }
}

/// Describes how this server is connected to its cluster.
pub(super) fn link_summary(replica: &mut Replica, now: Now) -> LinkSummary {
    let server = replica.observe(now);
    let members = replica.members();
    let version = |peer: &PeerObservation| match replica.peer_findings().get(&peer.name) {
        Some(findings) => findings.version.clone(),
        None => peer.minor.map_or_else(|| "unknown".into(), release_of),
    };
    let mut versions: BTreeMap<_, _> =
        server.peers.iter().map(|peer| (peer.name.clone(), version(peer))).collect();
    versions.insert(server.name.clone(), env!("CARGO_PKG_VERSION").into());

    let (up, down): (Vec<_>, Vec<_>) =
        server.peers.iter().partition(|peer| peer.link == LinkState::Up);
    let needed = down.into_iter().filter(|peer| {
        peer.stage == Stage::Full && (members.counts(&peer.name) || !members.is_remote(&peer.name))
    });

    LinkSummary {
        is_ready: server.state != ServerState::CatchingUp,
        linked: up.into_iter().map(|peer| peer.name.clone()).collect(),
        missing: needed.map(|peer| peer.name.clone()).collect(),
        is_away: server.may_be_away && !server.has_quorum,
        is_rolled_back: server.disk_health == DiskHealth::RolledBack,
        has_forks: server.has_forks,
        versions,
        is_read_only: server.state == ServerState::ReadOnly,
        bind_failures: Vec::new(),
    }
}

/// Names the servers, and says how many may fail.
pub(super) fn summary(view: &ClusterView) -> String {
    let name = |member: &Member| match view.site_name(member.disk) {
        Some(site) => format!("{} ({site})", member.name),
        None => member.name.to_string(),
    };
    let names: Vec<_> = view.roster.members.iter().map(name).collect();

    // A majority of the voters must remain.
    let voters = view.roster.voters.len();
    let spare_voters = voters.saturating_sub(1) / 2;
    let tolerance = match spare_voters {
        0 if voters == 2 => {
            "Chat goes on if one fails, but new messages are then on one disk until it returns."
                .to_owned()
        }
        0 if names.len() > 1 => {
            "Add a second at the main site to keep chatting there when one fails.".to_owned()
        }
        0 => "Add a second to keep chatting when one fails.".to_owned(),
        spare => format!("It survives the loss of {spare}."),
    };
    let servers = if names.len() == 1 { "server" } else { "servers" };
    format!("The cluster has {} {servers}: {}. {tolerance}", names.len(), names.join(", "))
}
