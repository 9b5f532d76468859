//! Every connection goes to a mock on loopback, whichever host it is for.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::*;

const FILE: &str = "https://files.slack.com/a";
const LINK_WITH_TOKEN: &str = "https://files.slack.com/a?t=xoxe-link";
const CONTENT: &str = "<!DOCTYPE html>a page that Ann shared";

struct Loopback(SocketAddr);

impl Connector for Loopback {
    type Stream = TcpStream;

    async fn open(&self, _: &str) -> io::Result<TcpStream> {
        TcpStream::connect(self.0).await
    }
}

fn response(head: &str, body: &str) -> String {
    format!("HTTP/1.1 {head}\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

fn file() -> String {
    response("200 OK", CONTENT)
}

fn redirect(target: &str) -> String {
    response(&format!("302 Found\r\nlocation: {target}"), "")
}

struct Outcome {
    requests: Vec<String>,
    /// The contents of the files in the folder.
    saved: Vec<String>,
    failures: String,
}

/// Downloads from a mock that gives these responses in order, and then repeats the last.
async fn download(urls: &[&str], responses: &[String]) -> Outcome {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let connector = Loopback(listener.local_addr().unwrap());
    let requests = Arc::new(Mutex::new(Vec::new()));
    let log = requests.clone();
    let responses = responses.to_vec();
    let mock = tokio::spawn(async move {
        for response in responses.iter().chain(responses.last().into_iter().cycle()) {
            let mut stream = BufReader::new(listener.accept().await.unwrap().0);
            let mut request = String::new();
            while stream.read_line(&mut request).await.unwrap() > 2 {}
            log.lock().unwrap().push(request);
            stream.write_all(response.as_bytes()).await.unwrap();
        }
    });
    let downloads: BTreeMap<_, _> = urls
        .iter()
        .enumerate()
        .map(|(index, url)| {
            let name = format!("plan-{index}");
            let size = Some(CONTENT.len() as u64);
            (index.to_string(), Download { url: (*url).to_owned(), name, size })
        })
        .collect();
    let client = Client::new(connector, Token::new("xoxp-own\n").ok(), Duration::ZERO);
    let folder = tempfile::tempdir().unwrap();
    let bar = ProgressBar::hidden();
    let tally = download_all(&client, &downloads, folder.path(), &bar).await.unwrap();
    mock.abort();

    let failures = fs::read_to_string(folder.path().join(FAILURES_FILE)).unwrap();
    fs::remove_file(folder.path().join(FAILURES_FILE)).unwrap();
    let files = fs::read_dir(folder.path()).unwrap();
    let saved: Vec<_> = files.map(|it| fs::read_to_string(it.unwrap().path()).unwrap()).collect();
    assert_eq!(saved.len() + tally.total() as usize, urls.len());
    let reported = format!("{tally:?} {failures}");
    assert!(!reported.contains("xoxe-") && !reported.contains("xoxp-"), "{reported}");
    let requests = requests.lock().unwrap().clone();
    Outcome { requests, saved, failures }
}

#[tokio::test]
async fn token_follows_redirects_only_to_the_hosts_of_private_files() {
    let hops = ["https://files-origin.slack.com/b", "/c", "https://a.slack-edge.com/d"];
    let outcome = download(&[FILE], &[&hops.map(redirect)[..], &[file()]].concat()).await;
    let has_token = outcome.requests.iter().map(|it| it.contains("Bearer xoxp-own\r"));
    assert_eq!(has_token.collect::<Vec<_>>(), [true, true, true, false]);
    assert_eq!(outcome.saved, [CONTENT]);
}

#[tokio::test]
async fn other_hosts_are_contacted_neither_directly_nor_after_a_redirect() {
    for url in [
        "http://files.slack.com/a",
        "https://files.slack.com:444/a",
        "https://files.slack.com.example/a",
        "https://files.slack.com@other.example/a",
        "https://127.0.0.1/a",
        "https://slack.com/a",
        "https://a.slack-edge.com/a?t=xoxe-link",
        "https://a.slack-edge.com/xoxp-own",
    ] {
        assert_eq!(download(&[url], &[file()]).await.requests, [""; 0], "{url}");
        let outcome = download(&[LINK_WITH_TOKEN], &[redirect(url)]).await;
        assert!(outcome.requests.len() <= 2 && outcome.saved.is_empty(), "{url}");
        assert!(outcome.requests.iter().all(|it| it.contains("host: files.slack.com\r")));
    }
}

#[tokio::test]
async fn operators_token_replaces_a_revoked_one_in_the_link() {
    let outcome = download(&[LINK_WITH_TOKEN], &[redirect("https://slack.com/"), file()]).await;
    let tokens = outcome.requests.iter().map(|it| (it.contains("xoxe-"), it.contains("xoxp-")));
    assert_eq!(tokens.collect::<Vec<_>>(), [(true, false), (false, true)]);
    assert_eq!(outcome.saved, [CONTENT]);
}

#[tokio::test]
async fn failures_are_named_and_leave_no_file() {
    for (response, reason) in [
        (response("200 OK\r\ncontent-type: text/html", "Sign in"), "asks for a login"),
        (response("200 OK", "\n<!DOCTYPE html>Sign in"), "asks for a login"),
        (response("404 Not Found", ""), "no longer has it"),
        (response("500 xoxe-link", ""), "status 500"),
        (redirect(LINK_WITH_TOKEN), "too often"),
        (file().replace("shared", ""), "interrupted"),
        ("HTTP/1.1 200 OK\r\ncontent-length: 9999999999\r\n\r\n".into(), "larger than"),
    ] {
        let Outcome { saved, failures, .. } = download(&[LINK_WITH_TOKEN], &[response]).await;
        assert!(failures.starts_with("plan-0: ") && failures.contains(reason), "{failures}");
        assert!(saved.is_empty());
    }
}

#[tokio::test]
async fn download_is_repeated_after_an_interruption_and_after_the_requested_pause() {
    let limited = response("429 Too Many Requests\r\nretry-after: 1", "");
    let earliest = Instant::now() + Duration::from_secs(1);
    let outcome = download(&[FILE], &[file().replace("shared", ""), limited, file()]).await;
    assert_eq!(outcome.saved, [CONTENT]);
    assert!(Instant::now() >= earliest);
}

#[tokio::test]
async fn long_pause_or_outage_ends_all_downloads() {
    let limited = response(&format!("429 Too Many Requests\r\nretry-after: {}", u64::MAX), "");
    assert!(download(&[FILE; 30], &[limited]).await.requests.len() <= CONCURRENT_MAX);
    let failures = download(&[FILE; 30], &[response("502 Bad Gateway", "")]).await.failures;
    assert!(failures.matches("502").count() < client::OUTAGES_MAX as usize + CONCURRENT_MAX);
}

#[test]
fn errors_about_a_token_do_not_repeat_it() {
    for error in [Token::new("xoxp-own more").err(), read_token(Path::new("xoxp-own")).err()] {
        assert!(!error.unwrap().to_string().contains("xoxp"));
    }
}
