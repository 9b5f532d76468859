//! An app's socket is stored as open only while its session lasts.

use super::tests::{attach, with_app};
use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::apps::{AppSocket, SaveAppSocket};
use crate::chat::registers;
use crate::chat::tests::cluster::{Cluster, User};
use crate::io::Input;
use crate::wire::session::Direct;

fn open_socket(cluster: &mut Cluster, app: &User, server: usize, id: u64) -> User {
    let stream = User { server, session: cluster.connect(server).session, ..app.clone() };
    assert_eq!(attach(cluster, &stream, Direct::Take), "welcome deploy");

    let mut socket = AppSocket::default();
    socket.id = id;
    socket.is_open = true;
    cluster.succeeds(&stream, &SaveAppSocket::new(socket, true));
    assert!(is_open(cluster, app));
    stream
}

fn is_open(cluster: &mut Cluster, app: &User) -> bool {
    cluster.converged().get(registers::app_socket(app.account)).unwrap().is_open
}

#[test]
fn socket_stays_closed_after_a_suspension() {
    let (mut cluster, [olga, ada, _, app]) = with_app();
    open_socket(&mut cluster, &app, 0, 1);
    for term in [Term::ForGood, Term::Over] {
        cluster.submit(&olga, &Suspend { account: ada.account, term, reason: String::new() });
        assert!(!is_open(&mut cluster, &app));
    }
}

#[test]
fn socket_closes_although_the_app_can_only_post() {
    let (mut cluster, [olga, ada, _, app]) = with_app();
    let stream = open_socket(&mut cluster, &app, 0, 1);
    cluster.submit(&olga, &DeleteAccount::new(ada.account, false));
    cluster.servers.input(0, Input::SessionDown(stream.session));
    assert!(!is_open(&mut cluster, &app));
}

#[test]
fn only_the_newest_socket_closes_with_its_session() {
    for server in [0, 1] {
        let (mut cluster, [_, _, _, app]) = with_app();
        let older = open_socket(&mut cluster, &app, 0, 1);
        let newer = open_socket(&mut cluster, &app, server, 2);

        cluster.servers.input(0, Input::SessionDown(older.session));
        assert!(is_open(&mut cluster, &app));
        cluster.servers.input(server, Input::SessionDown(newer.session));
        assert!(!is_open(&mut cluster, &app));
    }
}
