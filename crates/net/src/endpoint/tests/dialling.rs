//! Dialling live, dead and silent servers, and what happens to their connections.

use quinn::ConnectionError;

use super::*;

/// A server in its own runtime, which can die like a process, without closing its connections.
struct Process {
    runtime: tokio::runtime::Runtime,
    address: SocketAddr,
    endpoint: Endpoint,
    /// A connection holds the socket too.
    accepted: std::sync::Mutex<Vec<Accepted>>,
}

impl Process {
    fn start(config: ServerEndpointConfig) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.unwrap();
        let endpoint = {
            let _inside = runtime.enter();
            Endpoint::server(config).unwrap()
        };
        let accepted = std::sync::Mutex::default();
        Self { address: endpoint.local_addr().unwrap(), runtime, endpoint, accepted }
    }

    async fn accept(&self) {
        let accepted = soon(self.endpoint.accept()).await.unwrap();
        self.accepted.lock().unwrap().push(accepted);
    }

    /// Returns when the port is free.
    async fn kill(self) {
        let Self { runtime, endpoint, accepted, .. } = self;
        let dying = std::thread::spawn(move || {
            runtime.shutdown_timeout(TIMEOUT);
            drop((accepted, endpoint));
        });
        soon(tokio::task::spawn_blocking(|| dying.join())).await.unwrap().unwrap();
    }
}

#[tokio::test]
async fn servers_of_different_families_dial_each_other() {
    if std::net::UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).is_err() {
        eprintln!("not tested: this machine has no IPv6");
        return;
    }
    let authority = authority(1);
    let listen = (Ipv6Addr::LOCALHOST, 0).into();
    let six = Endpoint::server(ServerEndpointConfig { listen, ..config(&authority, 1) }).unwrap();
    let (four, _) = server(&authority, 2);
    peers(&six, &four).await;
    peers(&four, &six).await;
    six.close("done");
    four.close("done");
    soon(six.wait_idle(TIMEOUT)).await.unwrap();
}

#[tokio::test]
async fn close_sends_its_reason_and_ends_accept_and_dials() {
    let authority = authority(1);
    let (a, a_address) = server(&authority, 1);
    let (b, _) = server(&authority, 2);
    let (at_a, at_b) = peers(&a, &b).await;

    a.close("upgrade");

    let ConnectionError::ApplicationClosed(close) = soon(at_b.closed()).await else {
        panic!("{:?}", at_b.close_reason())
    };
    assert_eq!(
        (close.error_code, &close.reason[..]),
        (CloseCode::Stopping.into(), &b"upgrade"[..])
    );
    assert!(soon(a.accept()).await.is_none());
    assert_eq!(a.dial_peer(a_address, TIMEOUT).await.unwrap_err(), DialError::Stopped);
    drop(at_a);
    a.wait_idle(TIMEOUT).await.unwrap();
}

#[tokio::test]
async fn a_server_is_found_at_any_address_of_its_name() {
    let authority = authority(1);
    let (living, address) = server(&authority, 1);
    let client = Endpoint::client().unwrap();
    let pinned = trust(authority.fingerprint());
    let silent = std::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let dead = {
        let gone = std::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        gone.local_addr().unwrap()
    };
    // Trying seven silent addresses in sequence would exceed this test's timeout.
    for before in [vec![], vec![silent.local_addr().unwrap(); 7], vec![dead]] {
        let addresses = [before, vec![address]].concat();
        let dial = client.dial_first("a name", addresses, &pinned, TIMEOUT);
        let (dialled, _accepted) = tokio::join!(soon(dial), soon(living.accept()));
        assert_eq!(dialled.unwrap().0, address);
    }
    let error = client.dial_first("a name", vec![], &pinned, TIMEOUT).await.unwrap_err();
    assert!(matches!(error, DialError::Unresolved { .. }), "{error:?}");
    let dial = client.dial_first("a name", vec![dead, dead], &pinned, TIMEOUT);
    assert_eq!(dial.await.unwrap_err(), DialError::Unreachable { address: dead });
}

#[tokio::test]
async fn probe_to_a_dead_server_causes_a_hint_and_the_endpoint_survives() {
    let authority = authority(1);
    let dead = Process::start(config(&authority, 1));
    let (living, living_address) = server(&authority, 2);
    // The socket is dual-stack, and IPv4 hints must be reported as IPv4.
    let client = Endpoint::client().unwrap();
    let pinned = trust(authority.fingerprint());
    let address = dead.address;
    let (dialled, ()) = tokio::join!(client.dial_server(address, &pinned, TIMEOUT), dead.accept());
    let connection = dialled.unwrap();
    let mut hints = client.hints();
    dead.kill().await;

    client.probe(address).unwrap();

    assert_eq!(soon(hints.next()).await, Some(address));
    // Each of these would fail the next send or receive if the error were not hidden from QUIC.
    for _ in 0..100 {
        client.probe(address).unwrap();
    }
    attached(&client, &pinned, &living, living_address).await;
    drop(connection);
}

#[tokio::test]
async fn probe_to_a_live_server_is_dropped_silently() {
    let authority = authority(1);
    let (_endpoint, address) = server(&authority, 1);
    let socket = tokio::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    socket.send_to(&[0], address).await.unwrap();
    // A full-size datagram with an unknown version is answered, so the first response must be to
    // this one.
    let mut probe = vec![0; 1200];
    probe.splice(..7, [0xc0, 0x1a, 0x2a, 0x3a, 0x5a, 1, 9]);
    socket.send_to(&probe, address).await.unwrap();
    let mut answer = [0; 1500];
    let length = soon(socket.recv(&mut answer)).await.unwrap();
    assert!(length > 5 && answer[1..5] == [0; 4], "version negotiation");
}

#[tokio::test]
async fn dial_to_a_closed_port_fails_quickly() {
    let authority = authority(1);
    let (a, _) = server(&authority, 1);
    let nobody = Process::start(config(&authority, 2));
    let address = nobody.address;
    nobody.kill().await;
    let error = a.dial_peer(address, TIMEOUT).await.unwrap_err();
    assert_eq!(error, DialError::Unreachable { address });
}

#[tokio::test]
async fn completed_handshake_overrides_a_forged_hint() {
    let authority = authority(1);
    let (endpoint, address) = server(&authority, 1);
    let client = Endpoint::client().unwrap();
    let pinned = trust(authority.fingerprint());
    let mut dial = std::pin::pin!(client.dial_server(address, &pinned, TIMEOUT));
    assert!(!is_ready(dial.as_mut()), "it has sent its first packet, and nothing has come back");

    client.0.socket.forge_hint(address);

    assert!(!is_ready(dial.as_mut()), "the hint only starts the grace period");
    let _accepted = soon(endpoint.accept()).await;
    dial.await.unwrap();
}

#[tokio::test]
async fn dial_to_a_silent_port_times_out() {
    let silence = std::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let address = silence.local_addr().unwrap();
    let (a, _) = server(&authority(1), 1);
    let limit = Duration::from_millis(50);
    let error = a.dial_peer(address, limit).await.unwrap_err();
    assert_eq!(error, DialError::TimedOut { address, limit });
}

#[tokio::test]
async fn restarted_server_resets_its_old_connections() {
    let authority = authority(1);
    let first = Process::start(config(&authority, 1));
    let (a, _) = server(&authority, 2);
    let (dialled, ()) = tokio::join!(a.dial_peer(first.address, TIMEOUT), first.accept());
    let (connection, _) = dialled.unwrap();
    let listen = first.address;
    first.kill().await;
    let second = Process::start(ServerEndpointConfig { listen, ..config(&authority, 1) });

    let mut stream = connection.open_uni().await.unwrap();
    stream.write_all(&[0; 100]).await.unwrap();

    assert_eq!(soon(connection.closed()).await, ConnectionError::Reset);
    second.kill().await;
}

#[tokio::test]
async fn a_connection_to_a_dead_server_ends_after_the_idle_time() {
    let authority = authority(1);
    let dead = Process::start(config(&authority, 1));
    let (a, _) = server(&authority, 2);
    let (dialled, ()) = tokio::join!(a.dial_peer(dead.address, TIMEOUT), dead.accept());
    let (connection, _) = dialled.unwrap();
    dead.kill().await;
    assert_eq!(soon(connection.closed()).await, ConnectionError::TimedOut);
}

#[tokio::test]
async fn recent_probe_of_the_same_address_is_not_repeated() {
    let endpoint = Endpoint::client().unwrap();
    let sockets = [(); 2].map(|()| std::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap());
    let long = Duration::from_secs(3600);
    let none = Duration::ZERO;
    for (nth, recent) in [(0, long), (1, long), (0, long), (1, long), (1, none)] {
        endpoint.probe_unless_recent(sockets[nth].local_addr().unwrap(), recent).unwrap();
    }
    for (socket, probes) in sockets.iter().zip([1, 2]) {
        socket.set_read_timeout(Some(TIMEOUT)).unwrap();
        (0..probes).for_each(|_| assert_eq!(socket.recv(&mut [0; 8]).unwrap(), 1));
        socket.set_nonblocking(true).unwrap();
        assert!(socket.recv(&mut [0; 8]).is_err(), "there are more than {probes}");
    }
}

mod long {
    mod timing {
        use super::super::*;

        #[tokio::test]
        #[ignore = "long"]
        async fn a_forged_hint_does_not_end_a_handshake_that_completes() {
            let authority = authority(1);
            let (_endpoint, address) = server(&authority, 1);
            let client = Endpoint::client().unwrap();
            let pinned = trust(authority.fingerprint());
            let mut dial = std::pin::pin!(client.dial_server(address, &pinned, TIMEOUT));
            assert!(
                !is_ready(dial.as_mut()),
                "it has sent its first packet, and nothing has come back"
            );

            client.0.socket.forge_hint(address);

            dial.await.unwrap();
        }
    }
}
