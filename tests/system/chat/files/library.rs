//! Files through the Rust library.

use std::fs::{self, File};
use std::time::Duration;

use chatty_client::transfer::{Source, TransferFailure};
use chatty_client::{Activity, Chat, Cluster, Events, IdentityAt, Options, Start, Target};
use chatty_core::wire::transfer::RefusalCode;
use chatty_tests::{LONG, TestCluster, random_file};

use super::{PIECE, ROOM};

async fn connect(cluster: &TestCluster, nick: &str, patience: Duration) -> (Chat, Events) {
    let identity = IdentityAt::Nowhere;
    let start = Start::At("s1".into());
    let options =
        Options { nick: Some(nick.into()), identity, start, patience, ..Options::default() };
    Chat::connect(&Cluster::load(&cluster.dir()).expect("a cluster"), options)
        .await
        .expect("s1 runs")
}

fn room() -> Target {
    Target::Room(ROOM.into())
}

#[tokio::test]
async fn concurrent_uploads_are_downloaded_as_their_messages_arrive() {
    let cluster = TestCluster::up(1);
    let (ann, _events) = connect(&cluster, "ann", LONG).await;
    let (bot, mut events) = connect(&cluster, "bot", LONG).await;
    bot.join(ROOM, 0).await.unwrap();
    let content = |byte| vec![byte; 3 * PIECE as usize];
    let upload = async |byte: u8| {
        let source = Source::from_bytes("a", content(byte)).with_thumbnail(vec![byte; 99]);
        let mut reported = Vec::new();
        ann.upload(room(), &source, &byte.to_string(), |it| reported.push(it.bytes)).await.unwrap();
        assert!(reported.is_sorted() && reported.contains(&PIECE), "{reported:?}");
        assert_eq!(reported.last(), Some(&(3 * PIECE)));
    };
    let downloads = async {
        let mut left = 2;
        while left > 0 {
            if let Activity::Message(message) = events.next_activity().await.unwrap() {
                let received = bot.download(&message, Vec::<u8>::new(), drop).await.unwrap();
                assert!(received == content(message.caption().parse().unwrap()));
                left -= 1;
            }
        }
    };
    tokio::time::timeout(LONG, async { tokio::join!(upload(1), upload(2), downloads) })
        .await
        .unwrap();
}

#[tokio::test]
async fn changed_file_is_refused_and_resuming_sends_only_the_rest() {
    let cluster = TestCluster::up(1);
    let (ann, _events) = connect(&cluster, "ann", LONG).await;
    let path = random_file(cluster.folder(), "a", 2 * PIECE + 7);
    let original = fs::read(&path).unwrap();
    let source = Source::from_file("a", File::open(&path).unwrap()).unwrap();
    let message = ann.send_file(room(), source.attachment(), "", None).await.unwrap();

    fs::write(&path, [&original[..2 * PIECE as usize], b"changed"].concat()).unwrap();
    let failure = ann.upload_file(message, &source, drop).await.unwrap_err();
    assert!(failure.to_string().contains("was the file changed"), "{failure}");

    fs::write(&path, &original).unwrap();
    assert_eq!(ann.upload_file(message, &source, drop).await.unwrap().sent_bytes, 7);
    let found = ann.find_message(&room(), message.mid, None).await.unwrap();
    assert!(ann.download(&found, Vec::<u8>::new(), drop).await.unwrap() == original);
}

#[tokio::test]
async fn file_that_nobody_uploads_is_reported_as_unfinished() {
    let cluster = TestCluster::up(1);
    let (ann, _events) = connect(&cluster, "ann", LONG).await;
    let source = Source::from_bytes("a", b"tea".into());
    let message = ann.send_file(room(), source.attachment(), "", None).await.unwrap();
    let found = ann.find_message(&room(), message.mid, None).await.unwrap();
    match ann.download(&found, Vec::<u8>::new(), drop).await {
        Err(TransferFailure::Refused(refusal)) => assert_eq!(refusal.code, RefusalCode::Incomplete),
        other => panic!("{other:?}"),
    }
    let verified = cluster.user("bob").ok(&["verify"]);
    assert_eq!(verified[1]["files"]["incomplete"], 1, "{verified:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn upload_succeeds_only_once_a_majority_has_the_file() {
    let cluster = TestCluster::up(3);
    let (ann, _events) = connect(&cluster, "ann", Duration::from_secs(6)).await;
    let source = Source::from_bytes("a", b"tea".into());
    let message = ann.send_file(room(), source.attachment(), "", None).await.unwrap();
    cluster.ok(&["kill", "s2", "s3"]);

    let failure = ann.upload_file(message, &source, drop).await.unwrap_err();
    assert!(matches!(failure, TransferFailure::NotReplicated(_)), "{failure}");

    cluster.start_all();
    let uploaded = ann.upload_file(message, &source, drop).await.unwrap();
    assert!(uploaded.replicas >= 2 && uploaded.sent_bytes == 0, "{uploaded:?}");
}
