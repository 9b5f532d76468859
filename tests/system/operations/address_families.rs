//! Servers addressed by IPv4, by IPv6 and by host name.

use std::net::UdpSocket;

use chatty_tests::TestCluster;

#[test]
fn ipv4_ipv6_and_hostname_servers_form_cluster() {
    if UdpSocket::bind("[::1]:0").is_err() {
        eprintln!("not tested: this machine has no IPv6");
        return;
    }
    let cluster = TestCluster::down(3);
    let port = cluster.base_port();
    let dir = cluster.dir();
    let servers = [
        format!("s1=[::1]:{port}"),
        format!("s2=127.0.0.1:{}", port + 1),
        // Resolved through `/etc/hosts`, to one or both address families.
        format!("s3=localhost:{}", port + 2),
    ];
    let mut arguments = vec!["init", "--dir", dir.to_str().expect("a readable path")];
    arguments.extend(servers.iter().flat_map(|server| ["--server", server]));
    let created = cluster.run_server_command(&arguments);
    assert!(created.status.success(), "{created:?}");
    for name in cluster.names() {
        cluster.run_server_command_on(&name, "check", &[]).expect("it is good");
        cluster.ok(&["start", &name]);
    }

    cluster.wait_linked();
    for name in cluster.names() {
        let receipt = cluster.user("ann").on(&name).send("lobby", &format!("through {name}"));
        assert_eq!(receipt["level"], "replicated", "{receipt}");
    }
    assert_eq!(cluster.converged_history("lobby").len(), 3);
}
