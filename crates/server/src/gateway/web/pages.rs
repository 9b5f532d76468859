//! The files of the page, as they are part of the program, and how a browser is to treat them.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;
use std::{env, fs, io};

use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{
    ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG,
    HeaderName, HeaderValue, IF_NONE_MATCH, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use hyper::{HeaderMap, Response, StatusCode};

/// What a request is answered with.
pub(super) type Answer = Response<Full<Bytes>>;

/// Path in the built page, and contents.
type File = (&'static str, &'static [u8]);

/// All of them; `build.rs` writes the list.
static FILES: &[File] = include!(concat!(env!("OUT_DIR"), "/pages.rs"));

/// In the environment: a folder whose page is shown in the place of these files. Tests try a page with it that was
/// built a moment ago, without another build of the program.
const OTHER: &str = "CHATTY_PAGE";

/// Ends of names of files that are others, made smaller; the best first.
static SMALLER: [(&str, &str); 2] = [(".br", "br"), (".gz", "gzip")];

/// What each page is told in its headers, and the files.
#[derive(Debug)]
pub(super) struct Pages {
    policy: HeaderValue,
    files: BTreeMap<String, Contents>,
}

#[derive(Debug)]
struct Contents {
    bytes: Bytes,
    /// Changes with the bytes.
    tag: String,
}

impl Pages {
    /// Pages that may speak with these servers' pages, given by their addresses.
    pub(super) fn new(pages: &[String]) -> Self {
        let own = |&(name, bytes): &File| (name.to_owned(), Bytes::from_static(bytes));
        let files = match env::var_os(OTHER).filter(|folder| !folder.is_empty()) {
            None => FILES.iter().map(own).collect(),
            Some(folder) => read(Path::new(&folder)).unwrap_or_else(|error| {
                tracing::error!(
                    "{OTHER} is not a readable web app folder: {}: {error}",
                    folder.display()
                );
                Vec::new()
            }),
        };
        let contents = |(name, bytes): (String, Bytes)| {
            let tag = format!("\"{}\"", blake3::hash(&bytes).to_hex());
            (name, Contents { bytes, tag })
        };
        Self { policy: policy(pages), files: files.into_iter().map(contents).collect() }
    }

    /// A file of the page; `/` and `/live` are the pages themselves.
    pub(super) fn file(&self, path: &str, asked: &HeaderMap) -> Option<Answer> {
        let name = match path {
            "/" => "index.html",
            "/live" => "live.html",
            _ => path.strip_prefix('/')?,
        };
        let smaller = SMALLER.iter().filter(|(_, encoding)| takes(asked, encoding));
        let mut smaller = smaller.filter_map(|(end, encoding)| {
            Some((self.files.get(format!("{name}{end}").as_str())?, Some(*encoding)))
        });
        let (contents, encoding) =
            smaller.next().or_else(|| Some((self.files.get(name)?, None)))?;
        let is_known = asked.get(IF_NONE_MATCH).and_then(|tags| tags.to_str().ok());
        let is_known = is_known.is_some_and(|tags| tags.contains(&contents.tag));
        let mut answer = if is_known {
            empty(StatusCode::NOT_MODIFIED)
        } else {
            let mut answer = Response::new(Full::new(contents.bytes.clone()));
            put(&mut answer, CONTENT_TYPE, kind(name));
            if let Some(encoding) = encoding {
                put(&mut answer, CONTENT_ENCODING, encoding);
            }
            answer
        };
        if let Ok(tag) = HeaderValue::from_str(&contents.tag) {
            answer.headers_mut().insert(ETAG, tag);
        }
        // Asked again each time, which costs a round trip and no bytes: a new server brings a new page.
        put(&mut answer, CACHE_CONTROL, "no-cache");
        put(&mut answer, VARY, "accept-encoding");
        Some(answer)
    }

    /// What every answer carries.
    pub(super) fn guard(&self, answer: &mut Answer) {
        answer.headers_mut().insert(CONTENT_SECURITY_POLICY, self.policy.clone());
        put(answer, X_CONTENT_TYPE_OPTIONS, "nosniff");
        put(answer, REFERRER_POLICY, "no-referrer");
    }
}

/// The files of a page that lies in a folder.
fn read(folder: &Path) -> io::Result<Vec<(String, Bytes)>> {
    let file = |entry: io::Result<fs::DirEntry>| {
        let entry = entry?;
        let name = entry.file_name().into_string().map_err(unreadable)?;
        Ok((name, Bytes::from(fs::read(entry.path())?)))
    };
    fs::read_dir(folder)?.map(file).collect()
}

fn unreadable(name: OsString) -> io::Error {
    io::Error::other(format!("{} is not a valid UTF-8 file name", name.display()))
}

/// An answer in words.
pub(super) fn say(status: StatusCode, words: impl Into<String>) -> Answer {
    told(status, "text/plain; charset=utf-8", words.into())
}

/// An answer for programs.
pub(super) fn json(text: impl Into<Bytes>) -> Answer {
    told(StatusCode::OK, "application/json", text)
}

fn told(status: StatusCode, kind: &'static str, body: impl Into<Bytes>) -> Answer {
    let mut answer = Response::new(Full::new(body.into()));
    *answer.status_mut() = status;
    put(&mut answer, CONTENT_TYPE, kind);
    put(&mut answer, CACHE_CONTROL, "no-store");
    answer
}

/// An answer without words.
pub(super) fn empty(status: StatusCode) -> Answer {
    let mut answer = Response::new(Full::default());
    *answer.status_mut() = status;
    answer
}

/// Sets a header of an answer.
pub(super) fn put(answer: &mut Answer, name: HeaderName, value: &'static str) {
    answer.headers_mut().insert(name, HeaderValue::from_static(value));
}

/// A page runs what comes from its own server, and speaks with those of the cluster.
fn policy(pages: &[String]) -> HeaderValue {
    let mut connect = String::from("'self'");
    for page in pages {
        // `http` and `ws`, `https` and `wss`.
        connect.push_str(&format!(" {page} {}", page.replacen("http", "ws", 1)));
    }
    let policy = format!(
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self' data:; \
         manifest-src 'self'; worker-src 'self'; connect-src {connect}; base-uri 'none'; \
         form-action 'none'; frame-ancestors 'none'"
    );
    // The configuration lets nothing into an address that a header can't hold.
    HeaderValue::try_from(policy).unwrap_or(HeaderValue::from_static("default-src 'none'"))
}

/// Whether the browser understands that encoding.
fn takes(asked: &HeaderMap, encoding: &str) -> bool {
    let known =
        asked.get(ACCEPT_ENCODING).and_then(|known| known.to_str().ok()).unwrap_or_default();
    known
        .split(',')
        .any(|known| known.split(';').next().is_some_and(|name| name.trim() == encoding))
}

fn kind(name: &str) -> &'static str {
    match name.rsplit_once('.').map_or("", |(_, end)| end) {
        "html" => "text/html; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "wasm" => "application/wasm",
        "json" | "map" => "application/json",
        "webmanifest" => "application/manifest+json",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "ico" => "image/x-icon",
        "txt" => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(given: &[(HeaderName, &str)]) -> HeaderMap {
        let header = |(name, value): &(HeaderName, &str)| {
            (name.clone(), HeaderValue::from_str(value).unwrap())
        };
        given.iter().map(header).collect()
    }

    /// Of these files: path and contents.
    fn pages(files: &[File]) -> Pages {
        let contents = |&(name, bytes): &File| {
            let (bytes, tag) = (Bytes::from_static(bytes), format!("\"{name}\""));
            (name.to_owned(), Contents { bytes, tag })
        };
        Pages { policy: policy(&[]), files: files.iter().map(contents).collect() }
    }

    #[test]
    fn the_program_has_a_page_and_no_file_that_is_not_of_it() {
        let pages = Pages::new(&[]);
        let page = pages.file("/", &asked(&[])).unwrap();
        assert_eq!(page.headers()[CONTENT_TYPE], "text/html; charset=utf-8");
        for path in ["", "/../Cargo.toml", "//etc/passwd", "/index.html/", "/nothing"] {
            assert!(pages.file(path, &asked(&[])).is_none(), "{path}");
        }
    }

    #[test]
    fn a_page_that_was_built_a_moment_ago_is_read_from_its_folder() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("index.html"), "a page").unwrap();
        let page = [("index.html".to_owned(), Bytes::from_static(b"a page"))];
        assert_eq!(read(folder.path()).unwrap(), page);
        assert!(read(&folder.path().join("none")).is_err());
    }

    #[test]
    fn a_browser_gets_the_smallest_file_that_it_understands_and_only_once() {
        let pages = pages(&[("a.js", b"long"), ("a.js.br", b"b"), ("a.js.gz", b"gz")]);
        let get = |encodings, known| {
            let asked = asked(&[(ACCEPT_ENCODING, encodings), (IF_NONE_MATCH, known)]);
            let answer = pages.file("/a.js", &asked).unwrap();
            let encoding = answer.headers().get(CONTENT_ENCODING).cloned();
            (answer.status().as_u16(), encoding.map(|name| name.to_str().unwrap().to_owned()))
        };
        assert_eq!(get("gzip, deflate, br;q=1", ""), (200, Some("br".into())));
        assert_eq!(get("gzip", ""), (200, Some("gzip".into())));
        assert_eq!(get("identity", ""), (200, None));
        assert_eq!(get("br", "\"a.js.br\""), (304, None));
        assert_eq!(get("gzip", "\"a.js.br\""), (200, Some("gzip".into())));
    }

    #[test]
    fn a_page_speaks_with_its_cluster_and_nobody_else() {
        let pages = ["https://one.example".to_owned(), "http://127.0.0.1:7401".to_owned()];
        let policy = policy(&pages);
        let policy = policy.to_str().unwrap();
        let connect = "connect-src 'self' https://one.example wss://one.example \
                       http://127.0.0.1:7401 ws://127.0.0.1:7401;";
        assert!(policy.contains(connect), "{policy}");
        assert!(policy.starts_with("default-src 'none';") && !policy.contains("unsafe-inline"));
    }
}
