//! Tests of the operator commands.

use super::*;

/// Returns the reply to a command line.
async fn answer(line: &[u8]) -> String {
    let (ours, theirs) = UnixStream::pair().unwrap();
    let mut link = ControlConnection::new(ours);
    let mut to = BufReader::new(theirs);
    let line = line.to_owned();
    let asking = tokio::spawn(async move {
        to.write_all(&line).await.unwrap();
        let mut reply = String::new();
        to.read_line(&mut reply).await.unwrap();
        reply
    });
    let line = link.line().await.unwrap();
    let reply = match serde_json::from_str::<Command>(&line) {
        Ok(command) => Reply::Done(format!("{command:?}")),
        Err(error) => Reply::Error(error.to_string()),
    };
    link.reply(&reply).await.unwrap();
    asking.await.unwrap()
}

#[tokio::test]
async fn command_is_one_bounded_json_line() {
    let good = answer(b"{\"do\":\"drain\",\"limit_ms\":5}\n").await;
    assert_eq!(good, "{\"done\":\"Drain { limit_ms: 5, otherwise: Resume }\"}\n");
    let forced = answer(b"{\"do\":\"drain\",\"limit_ms\":5,\"otherwise\":\"stop\"}\n").await;
    assert_eq!(forced, "{\"done\":\"Drain { limit_ms: 5, otherwise: Stop }\"}\n");
    let endless = vec![b' '; 10_000];
    for bad in [&b"{\"do\":\"dance\"}\n"[..], b"\n", b"{\"do\":\"drain\"}\n", &endless] {
        let reply = answer(bad).await;
        assert!(reply.starts_with("{\"error\":"), "{reply}");
    }
}
