//! Runs one server: startup, wiring of its tasks, and shutdown.
//!
//! [`until_stopped`] is the entry point. The server's state is in the replica, which the driver
//! runs. All other tasks reach the replica through its inbox. A *run* lasts from one start of the
//! server to its stop, and its ID is called the *origin*.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::config::{Config as CoreConfig, InitialPush, Mesh, ServerIdentity, Timing};
use chatty_core::id::Origin;
use chatty_core::node::membership::MemberStatus;
use chatty_core::replica::Replica;
use chatty_core::rng::Rng;
use chatty_core::store::{Store, StoreError};
use chatty_core::types::problem::Problem;
use chatty_net::endpoint::BindError;
use chatty_net::{Endpoint, Identity};
use chatty_runtime::accept;
use chatty_runtime::cluster_state::{ClusterState, ClusterWatch};
use chatty_runtime::driver::{Clock, Disk, Driver, DriverError, DriverServices, Releaser};
use chatty_runtime::files::folder::FileFolder;
use chatty_runtime::files::{FileServices, FileThreads, Files};
use chatty_runtime::gateway::{Sessions, Transfers};
use chatty_runtime::inbox::{InboxSender, inbox};
use chatty_runtime::links::{Gates, Greeter, Links, dial_all, peer_retention};
use chatty_runtime::store::{self, FjallStore};
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::random::{self, NoRandomness};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::backup::{Source, schedule};
use crate::check::{self, CheckError};
use crate::config::{self, Config};
use crate::control::Socket;
use crate::data_dir::{self, DataDir};
use crate::email::Mailer;
use crate::enrolment::Enrolments;
use crate::enrolment::discovery::Peers;
use crate::enrolment::former::Comparer;
use crate::enrolment::relay::Relay;
use crate::gateway::web::WebFiles;
use crate::gateway::{IrcGateway, web};
use crate::identity::authority;
use crate::identity::certificate::CertificateReloader;
use crate::identity::credentials;
use crate::identity::new_keys;
use crate::identity::owner_link::OwnerLinks;
use crate::import::ImportService;
use crate::local_state;
use crate::logging;
use crate::monitoring::{Monitor, WebCertificate};
use crate::operator::{self, OperatorContext};
use crate::previews::Previews;
use crate::purge::{self, LocalPurge, PurgeBoard, PurgeCommand};
use crate::push::PushSender;
use crate::runtime::salvage;
use crate::runtime::signals::Signals;
use crate::runtime::stored_settings;
use crate::runtime::threads;
use crate::runtime::watchdog::{self, Heartbeat, Watchdog};
use crate::search::{IndexSettings, SearchIndex};
use crate::system::{memory, systemd};

/// On shutdown, how long peers and clients have to receive the close.
const CLOSE_LIMIT: Duration = Duration::from_millis(300);
/// On shutdown, how long busy threads have to finish.
const SHUTDOWN_LIMIT: Duration = Duration::from_millis(100);
/// The retry interval while the listen address does not exist yet.
const BIND_RETRY: Duration = Duration::from_secs(1);

/// Why a server failed to start or stopped.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// A startup check failed.
    #[error(transparent)]
    Check(#[from] CheckError),
    /// The database failed.
    #[error("{}: {source}", data.display())]
    Store {
        /// The data folder.
        data: std::path::PathBuf,
        /// What is wrong.
        source: StoreError,
    },
    /// The control socket could not be created.
    #[error("{}: cannot create the control socket: {source}", data.display())]
    Control {
        /// The data folder.
        data: std::path::PathBuf,
        /// The system error.
        source: io::Error,
    },
    /// The attachments could not be listed.
    #[error("{}: cannot use the folder `files`: {source}", data.display())]
    Files {
        /// The data folder.
        data: std::path::PathBuf,
        /// The system error.
        source: io::Error,
    },
    /// The system gives no randomness.
    #[error(transparent)]
    Randomness(#[from] NoRandomness),
    /// Threads or timers could not be created.
    #[error("cannot create threads or timers: {0}")]
    System(#[from] io::Error),
    /// A fatal error occurred while running.
    #[error("stopped: {0}")]
    Failed(String),
    /// A recovery started a new era without this server.
    #[error(
        "stopped: `chatty-server recover` declared this server lost, and the cluster went on without it. Its keys \
         and messages are kept; to bring them back, run `chatty-server join` here"
    )]
    Excluded,
    /// The database is damaged. That is recorded, and the next start repairs it.
    #[error("the database is damaged ({0}); restart the server to repair it")]
    Damaged(String),
}

/// Runs the server of a configuration file until SIGTERM or SIGINT.
///
/// # Errors
/// See [`RunError`].
#[doc(hidden)]
pub fn until_stopped(
    file: &Path,
    peers: Option<Peers>,
    web_files: WebFiles,
) -> Result<(), RunError> {
    let config = config::load(file).map_err(CheckError::from)?;
    logging::start(&config.name, &config.log)?;
    for warning in config::FileKeys::read(&config).suspicious_sizes().iter() {
        tracing::warn!("{warning}");
    }

    let done = run(config, peers, web_files);
    logging::flush();
    done
}

fn run(config: Config, peers: Option<Peers>, web_files: WebFiles) -> Result<(), RunError> {
    if authority::was_removed(&config) {
        systemd::notify_ready();
        return retire(&config);
    }

    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(threads::CoreShare::of(&config).threads())
        .enable_all()
        .build()?;

    // These outlive the runtime, so that the data folder stays locked until the tasks have ended.
    let mut last_resources = None;
    let done = runtime.block_on(async {
        let signals = Signals::install()?;
        let mut running = start_when_bindable(config, web_files).await?;
        let drain_limit = peers.as_ref().map(|peers| peers.drain_limit).unwrap_or_default();
        if let Some((peers, me)) = peers.zip(running.endpoint.identity()) {
            running.sources.spawn(running.enrolments.clone().watch_peers(
                peers,
                me.server,
                running.peer_problem.clone(),
            ));
        }

        last_resources = Some(Arc::clone(&running.last_resources));
        signals.forward_to(running.inbox.clone(), running.reloader.clone(), drain_limit);
        systemd::notify_ready();
        running.finish().await
    });

    shut_down(runtime);
    drop(last_resources);
    done
}

/// Deletes the keys of a server that was removed from its cluster, and tells the operator.
fn retire(config: &Config) -> Result<(), RunError> {
    if let Err(error) = as_owner_of(&config.data, || authority::delete_keys(config)) {
        tracing::error!("delete this server's keys by hand: {error}");
    }

    tracing::info!(
        "stopped: this server has been removed from the cluster. Its messages are still in {}; \
         `chatty-server join` adds it again",
        config.data.display()
    );
    Ok(())
}

/// Records for `chatty health` that the cluster was recovered without this server, and returns the
/// error to stop with.
fn exclude(config: &Config) -> RunError {
    let name = config.name.as_str();
    let summary = format!("{name} has stopped, because the cluster was recovered without it.");
    let action = format!(
        "Run `chatty-server join` on {name}, with a link from `chatty-server invite`. It keeps its messages."
    );
    let problem = Problem::new("left_out", name, &summary, &action);
    local_state::set_problem(&config.data, Some(&problem))
        .unwrap_or_else(|error| tracing::warn!("{error}"));
    RunError::Excluded
}

/// Shuts down the runtime without waiting for stuck threads. A DNS lookup can block for half a
/// minute and cannot be cancelled.
fn shut_down(runtime: tokio::runtime::Runtime) {
    runtime.shutdown_timeout(SHUTDOWN_LIMIT);
}

/// Starts a server, waiting for its address if necessary. After a power cut, the network may come
/// up later than the machine.
async fn start_when_bindable(
    config: Config,
    web_files: WebFiles,
) -> Result<RunningServer, RunError> {
    let mut is_logged = false;
    loop {
        match RunningServer::start(config.clone(), web_files) {
            Err(RunError::Check(CheckError::Bind {
                source: BindError::NotHere { address },
                ..
            })) => {
                if !is_logged {
                    tracing::warn!(
                        "this machine does not have the address {} (`listen` in {}): waiting for it to appear",
                        address.ip(),
                        config.file.display()
                    );
                    is_logged = true;
                    // The machine's boot must not wait for the address.
                    systemd::notify_ready();
                }
                tokio::time::sleep(BIND_RETRY).await;
            }
            started => return started,
        }
    }
}

/// A running server.
struct RunningServer {
    endpoint: Endpoint,
    inbox: InboxSender,
    driver: tokio::task::JoinHandle<Result<(), DriverError>>,
    /// The tasks that produce work. They are stopped first.
    sources: JoinSet<()>,
    reloader: CertificateReloader,
    cluster: ClusterWatch,
    enrolments: Enrolments,
    peer_problem: watch::Sender<Option<crate::monitoring::PeerProblem>>,
    _watchdog: Watchdog,
    last_resources: Arc<LastResources>,
}

/// What a server releases last, in this order. Commands take the release of the data folder's lock
/// to mean that the ports are free and nothing more is written.
struct LastResources {
    _media_thread: chatty_media::MediaThread,
    _file_threads: FileThreads,
    data: DataDir,
}

impl RunningServer {
    /// Opens everything and starts a new run.
    fn start(config: Config, web_files: WebFiles) -> Result<Self, RunError> {
        let origin = Origin::at(Clock::start().now().wall_ms, random::bits128()?);
        Self::start_as(config, web_files, origin, Timing::default(), |store| store)
    }

    /// Starts a run with this origin and these timeouts. With `disk`, tests can wrap the store.
    fn start_as<S: Store + Send + 'static>(
        config: Config,
        web_files: WebFiles,
        origin: Origin,
        timing: Timing,
        disk: impl FnOnce(FjallStore) -> S,
    ) -> Result<Self, RunError> {
        // Claim the listen address and the data folder.
        let credentials = credentials::load(&config).map_err(CheckError::from)?;
        data_dir::check(&config.data, &credentials.identity).map_err(CheckError::from)?;
        let endpoint = check::bind(&config, &credentials)?;
        let data = DataDir::open(&config.data, &credentials.identity).map_err(CheckError::from)?;
        local_state::set_problem(&config.data, None)
            .unwrap_or_else(|error| tracing::warn!("{error}"));

        // Open the database.
        let broken = |source| RunError::Store { data: config.data.clone(), source };
        let clock = Clock::start();
        let roster = data.roster().map_err(CheckError::from)?;
        // Each server passes its own position, so that they compact at different times.
        let position = config.servers.iter().position(|server| server.name == config.name);
        let opened = as_owner_of(&config.data, || {
            store::open_for_run(&data.database(), origin, position.unwrap_or(0)).map_err(broken)
        })?;
        let store::OpenedStore { store, prev, mut loaded } = opened;
        loaded.roster = roster;
        let store = store.with_reserve(config.disk_reserve);
        let seed = random::bits64()?;
        tracing::info!(
            run = %origin, disk = %credentials.identity.server, generation = credentials.identity.generation,
            seed, logs = loaded.logs.len(), "starting"
        );

        let socket = Socket::bind(&config.data)
            .map_err(|source| RunError::Control { data: config.data.clone(), source })?;

        // Create the replica, and the channels through which tasks talk to it.
        let identity = Arc::new(credentials.identity.clone());
        let core = core_config(&config, &credentials, origin, prev, timing);
        let mut rng = Rng::new(seed);
        let mut replica =
            Replica::new(core, &loaded, rng.bits(), clock.now()).with_salt_key(random::bytes()?);
        let cluster_state = watch::Sender::new(ClusterState::of(&replica));
        let cluster = cluster_state.subscribe();
        let (inbox_sender, inbox) = inbox();
        let gates = Gates::default();
        let links = Links::new(identity.server, gates.clone());
        let redial_signals =
            replica.members().others().map(|to| gates.redial_signal(&to.name)).collect();

        // Start storing and transferring attachments.
        let (file_ledger, ledger) = watch::channel(0);
        let file_services = FileServices {
            folder: FileFolder::in_data_folder(&config.data),
            disk_reserve: config.disk_reserve,
            token_key: credentials.token_key.clone(),
            store: store.reader(),
            inbox: inbox_sender.clone(),
            ledger,
            cluster: cluster.clone(),
        };
        let (files, file_threads) =
            Files::start(file_services, &mut replica, endpoint.clone(), gates.clone())
                .map_err(|source| RunError::Files { data: config.data.clone(), source })?;
        let transfers = Transfers::new(files.clone());

        // Dial the other servers, and start the tasks that read and write the state files.
        let greeter = Greeter {
            me: identity,
            origin,
            cluster: cluster.clone(),
            settings: config.shared_settings(),
            mismatches: Arc::default(),
            gates,
            inbox: inbox_sender.clone(),
        };
        let mut sources = JoinSet::new();
        sources.spawn(dial_all(endpoint.clone(), greeter.clone(), links.announcements(), rng));
        sources.spawn(peer_retention::restore(&config.data, &mut replica, inbox_sender.clone()));
        sources.spawn(chatty_runtime::links::absences::restore(
            &config.data,
            &mut replica,
            inbox_sender.clone(),
        ));
        sources.spawn(new_keys::record(config.data.clone(), inbox_sender.clone()));
        sources.spawn(stored_settings::follow(config.clone(), cluster.clone()));

        // Set up what clients use: sessions, search, calls, IRC and the web app.
        let guests = config.guest_rules();
        replica.describe_configuration(&config.setting_values(), guests.note());
        replica.set_admits_guests(config.admits_guests_anywhere());
        let sessions_max = config.limits.sessions;
        let sessions = Sessions::new(
            inbox_sender.clone(),
            sessions_max,
            config.address_sessions,
            guests,
            cluster.clone(),
        );
        let ownership = OwnerLinks::of(&config, &credentials);
        let search = SearchIndex::start(index_settings(&config), store.reader())?;
        let monitor = Monitor::new(&config, inbox_sender.clone(), search.clone());
        let (media, media_thread) = crate::calls::start(
            &config,
            &endpoint,
            inbox_sender.clone(),
            cluster.clone(),
            links.announcements(),
            monitor.call_statistics(),
            &mut sources,
        )?;
        let irc = config.irc.as_ref();
        let irc = irc.map(|irc| {
            let config = config.clone();
            let cluster = cluster.clone();
            IrcGateway::new(irc, sessions.clone(), monitor.irc_connections(), move || {
                web::own_origin(&config, &cluster.borrow())
            })
        });
        let web = web::WebGateway::new(
            &config,
            &credentials,
            web::WebServices {
                sessions: sessions.clone(),
                transfers: transfers.clone(),
                media: media.clone(),
                irc,
                inbox: inbox_sender.clone(),
                monitor: monitor.clone(),
                cluster: cluster.clone(),
                announcements: links.announcements(),
                files: web_files,
            },
            &mut sources,
        );

        // Start the watchdog, and the services that maintain the database.
        let reader = store.reader();
        let heartbeat = Heartbeat::default();
        let watchdog = Watchdog::start(heartbeat.clone(), config.watchdog, watchdog::end_process)?;
        sources.spawn(salvage::run(
            data.database(),
            reader.clone(),
            cluster.clone(),
            inbox_sender.clone(),
        ));
        let purges = PurgeBoard::new(config.name.clone(), links.announcements());
        let local_purge = LocalPurge {
            inbox: inbox_sender.clone(),
            store: store.purger(),
            search: search.clone(),
            files: files.clone(),
        };
        sources.spawn(purge::run(purges.clone(), local_purge, config.purge_delay));
        let import = ImportService {
            inbox: inbox_sender.clone(),
            store: reader.clone(),
            files: files.clone(),
            search: search.clone(),
        };

        // Start the driver, with the senders of the replica's requests to outside services.
        let counts = monitor.push_counts();
        let mut pushes = PushSender::new(
            &config,
            &credentials.token_key,
            &mut replica,
            inbox_sender.clone(),
            counts,
            monitor.push_rejections.clone(),
        )?;
        let mailer = Mailer {
            token_key: credentials.token_key.clone(),
            inbox: inbox_sender.clone(),
            last_failure: monitor.email_failure.clone(),
            idle: Default::default(),
        };
        let emails = mailer.clone();
        let store = data.with_rosters(disk(store));
        let apps = web.clone();
        let mut previews = Previews::new(inbox_sender.clone());
        let services = DriverServices {
            disk: Disk::start(store, search, &inbox_sender)?,
            attachments: files.clone(),
            send_requests: Box::new(move |replica| {
                pushes.send_pending(replica);
                emails.send_pending(replica);
                previews.fetch_pending(replica);
                for request in replica.poll_app_requests() {
                    apps.send_to_app(request);
                }
            }),
            links,
            media,
            cluster: cluster_state,
            file_ledger,
            heartbeat,
            probe: monitor.probe(),
            releaser: Releaser::spawn(threads::CoreShare::of(&config).competing_servers()),
        };
        let driver = Driver::start(replica, clock, inbox_sender.clone(), inbox, services)?;
        let driver = driver.spawn();

        // Start monitoring, and prepare the reloading of certificates.
        sources.spawn(web::serve_monitoring(config.monitoring.clone(), web.clone()));
        let certificates = web.certificates();
        sources.spawn(monitor.clone().run(move || web_certificate(&certificates)));
        let name = config.name.clone();
        let listen = config.listen;
        let reloader = CertificateReloader::new(
            config,
            endpoint.clone(),
            web.certificates(),
            inbox_sender.clone(),
            &credentials,
            redial_signals,
        );

        let Identity { slot, server, .. } = credentials.identity;
        let comparer = Comparer {
            config: Config::clone(&reloader.config()),
            disk: server,
            inbox: inbox_sender.clone(),
        };
        sources.spawn(comparer.clone().watch());

        // Schedule backups.
        let source = Source { cluster: credentials.identity.cluster, slot, server };
        sources.spawn(schedule::run(
            Config::clone(&reloader.config()),
            source.clone(),
            inbox_sender.clone(),
            monitor.backups.clone(),
        ));
        sources
            .spawn(crate::backup::offsite::run(Config::clone(&reloader.config()), monitor.backups));

        // Finally, accept browsers, the operator's commands, and connections to the endpoint.
        web.start_listening(sessions_max, &mut sources);
        let context = OperatorContext {
            inbox: inbox_sender.clone(),
            reloader: reloader.clone(),
            reader,
            source,
            web,
            ownership,
            purge: PurgeCommand::new(purges, cluster.clone()),
            import,
            mailer,
        };
        let enrolments = Enrolments::new(
            reloader.clone(),
            inbox_sender.clone(),
            Relay::new(endpoint.clone(), greeter.gates.clone()),
            comparer,
        );
        sources.spawn(reloader.clone().run());
        sources.spawn(operator::serve(socket, context));
        let enrolling = enrolments.clone();
        let enrol =
            Box::new(move |connection| drop(tokio::spawn(enrolling.clone().serve(connection))));
        accept::start(endpoint.clone(), greeter, sessions, transfers, enrol, &mut sources);

        if let Some(notice) = chatty_net::build_profile::QUICK_BUILD_NOTICE {
            tracing::warn!("{notice}");
        }
        logging::announce(format!("{name} listens on {listen}"));
        tracing::info!(%listen, "listening");
        Ok(Self {
            endpoint,
            inbox: inbox_sender,
            driver,
            sources,
            reloader,
            cluster,
            enrolments,
            peer_problem: monitor.peer_problem,
            _watchdog: watchdog,
            last_resources: Arc::new(LastResources {
                _media_thread: media_thread,
                _file_threads: file_threads,
                data,
            }),
        })
    }

    /// Waits until the driver stops, and closes all connections.
    async fn finish(mut self) -> Result<(), RunError> {
        let ended = (&mut self.driver).await;
        self.sources.shutdown().await;
        self.endpoint.close("the server is stopping");

        // Peers that miss the close will time out.
        let _ = self.endpoint.wait_idle(CLOSE_LIMIT).await;

        let status = self.cluster.borrow().status;
        match ended {
            Ok(Ok(())) if status == MemberStatus::Excluded => Err(exclude(&self.reloader.config())),
            Ok(Ok(())) if status == MemberStatus::Removed => retire(&self.reloader.config()),
            Ok(Ok(())) => {
                tracing::info!("stopped");
                Ok(())
            }
            Ok(Err(DriverError::Failed(reason))) => Err(RunError::Failed(reason)),
            Ok(Err(DriverError::Damaged(reason))) => {
                store::note_damage(&self.last_resources.data.database(), &reason)?;
                Err(RunError::Damaged(reason))
            }
            Ok(Err(DriverError::DamagedAtEnd(reason))) => {
                store::note_damage(&self.last_resources.data.database(), &reason)?;
                tracing::warn!("stopped; the database will be repaired at the next start");
                Ok(())
            }
            Err(panic) => Err(RunError::Failed(format!("internal error: {panic}"))),
        }
    }
}

/// Builds the core's configuration, including this run and the previous run on this disk.
fn core_config(
    config: &Config,
    credentials: &credentials::ServerCredentials,
    origin: Origin,
    prev: Option<(Origin, u64)>,
    timing: Timing,
) -> CoreConfig {
    let Identity { cluster, slot, generation, server } = credentials.identity.clone();
    let addr = config.address().to_owned();
    CoreConfig {
        me: ServerIdentity { cluster, slot, generation, server, origin, prev, addr },
        servers: config.servers.clone(),
        token_key: credentials.token_key.clone(),
        feeds: config.feeds,
        // All servers of the configuration link to each other.
        mesh: Mesh { start: InitialPush::Pruned, ..Mesh::default() },
        timing: Timing { floor_period: config.retention_period, settled: config.settled, ..timing },
        limits: config.limits.clone().within_memory(memory::budget()),
        retention: config.retention,
    }
}

fn index_settings(config: &Config) -> IndexSettings {
    IndexSettings {
        folder: data_dir::search_index(&config.data),
        is_enabled: config.has_search_index,
        disk_reserve: config.disk_reserve,
    }
}

/// The state of the web app's certificate, for the monitor.
fn web_certificate(certificates: &web::Certificates) -> WebCertificate {
    let validity =
        certificates.validity().map(|validity| (validity.not_before(), validity.not_after()));
    WebCertificate { validity, has_order_failed: certificates.https_error().is_some() }
}

#[cfg(test)]
mod tests;
