//! Serves the web app's files, and has the helpers with which all routes build HTTP responses.
//!
//! The files are embedded in the server's program, and [`Assets`] serves them from memory. A file
//! can come with compressed versions, such as `a.js.br` for `a.js`. Browsers may cache a file for a
//! year if its name contains a hash of its contents, and must revalidate any other file.
//!
//! This module also writes the security headers, including the web app's Content Security Policy.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;
use std::{env, fs, io};

use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{
    ACCEPT_ENCODING, ACCESS_CONTROL_ALLOW_ORIGIN, CACHE_CONTROL, CONTENT_ENCODING,
    CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, HeaderName, HeaderValue, IF_NONE_MATCH,
    REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use hyper::{HeaderMap, Response, StatusCode};

/// An HTTP response whose body is in memory.
pub(super) type HttpResponse = Response<Full<Bytes>>;

/// A file's name, such as `index.html`, and its contents.
type File = (&'static str, &'static [u8]);

/// The files that the program embeds.
pub type WebFiles = &'static [File];

/// The environment variable that names a folder to serve instead of the embedded files. Tests use
/// it to try a freshly built web app without rebuilding the server.
const OVERRIDE_VARIABLE: &str = "CHATTY_PAGE";

/// The kinds of compressed versions, best first: the suffix of the file's name, and the name of the
/// encoding in HTTP headers.
static ENCODINGS: [(&str, &str); 2] = [(".br", "br"), (".gz", "gzip")];

/// The web app's files.
#[derive(Debug)]
pub(super) struct Assets {
    /// The files by name. A compressed version has an entry of its own.
    files: BTreeMap<String, Contents>,
}

/// The contents of one file.
#[derive(Debug)]
struct Contents {
    bytes: Bytes,
    /// The value of the `ETag` header: a hash of the bytes, in quotes.
    tag: String,
}

impl Assets {
    /// Uses the embedded files, unless [`OVERRIDE_VARIABLE`] names a folder.
    pub(super) fn new(embedded: WebFiles) -> Self {
        let override_folder = env::var_os(OVERRIDE_VARIABLE).filter(|folder| !folder.is_empty());
        let files = match override_folder {
            None => embedded
                .iter()
                .map(|&(name, bytes)| (name.to_owned(), Bytes::from_static(bytes)))
                .collect(),
            Some(folder) => read_folder(Path::new(&folder)).unwrap_or_else(|error| {
                tracing::error!(
                    "{OVERRIDE_VARIABLE} is not a readable web app folder: {}: {error}",
                    folder.display()
                );
                Vec::new()
            }),
        };

        let with_tag = |(name, bytes): (String, Bytes)| {
            let tag = format!("\"{}\"", blake3::hash(&bytes).to_hex());
            (name, Contents { bytes, tag })
        };
        Self { files: files.into_iter().map(with_tag).collect() }
    }

    /// Responds to a request for the file at `path`. Returns `None` if there is no such file.
    pub(super) fn file(&self, path: &str, request_headers: &HeaderMap) -> Option<HttpResponse> {
        let name = match path {
            "/" => "index.html",
            "/live" => "live.html",
            _ => path.strip_prefix('/')?,
        };

        let (contents, encoding) = self.best_encoding(name, request_headers)?;
        let cached_tags = request_headers.get(IF_NONE_MATCH).and_then(|tags| tags.to_str().ok());
        let is_cached = cached_tags.is_some_and(|tags| tags.contains(&contents.tag));
        let mut response = if is_cached {
            empty(StatusCode::NOT_MODIFIED)
        } else {
            let mut response = Response::new(Full::new(contents.bytes.clone()));
            set_header(&mut response, CONTENT_TYPE, content_type(name));
            if let Some(encoding) = encoding {
                set_header(&mut response, CONTENT_ENCODING, encoding);
            }
            response
        };

        if let Ok(tag) = HeaderValue::from_str(&contents.tag) {
            response.headers_mut().insert(ETAG, tag);
        }

        set_header(&mut response, VARY, "accept-encoding");
        if has_content_hash(name) {
            // Other contents would have another name, so the file can be cached for a year.
            set_header(&mut response, CACHE_CONTROL, "max-age=31536000, immutable");
            // The web app loads some of these files on demand. If its own server is down by then,
            // it must be able to load them from another server.
            set_header(&mut response, ACCESS_CONTROL_ALLOW_ORIGIN, "*");
        } else {
            // Revalidate, so that a server upgrade updates the web app.
            set_header(&mut response, CACHE_CONTROL, "no-cache");
        }
        Some(response)
    }

    /// Finds the best version of a file that the browser accepts, and returns it with its encoding.
    /// The uncompressed version has no encoding.
    fn best_encoding(
        &self,
        name: &str,
        request_headers: &HeaderMap,
    ) -> Option<(&Contents, Option<&'static str>)> {
        for (suffix, encoding) in ENCODINGS {
            if accepts_encoding(request_headers, encoding)
                && let Some(compressed) = self.files.get(format!("{name}{suffix}").as_str())
            {
                return Some((compressed, Some(encoding)));
            }
        }

        let uncompressed = self.files.get(name)?;
        Some((uncompressed, None))
    }
}

/// Whether a file's name ends with a hash of its contents before the extension, as in
/// `machine-088b6fff.wasm` or `index-LW465AFC.js`.
fn has_content_hash(name: &str) -> bool {
    let Some((stem, _)) = name.split_once('.') else { return false };
    let Some((_, hash)) = stem.rsplit_once('-') else { return false };
    hash.len() == 8
        && hash.bytes().all(|byte| byte.is_ascii_hexdigit() || byte.is_ascii_uppercase())
}

/// Adds the security headers that every response carries. `policy` is the Content Security Policy.
pub(super) fn add_security_headers<B>(response: &mut Response<B>, policy: HeaderValue) {
    response.headers_mut().insert(CONTENT_SECURITY_POLICY, policy);
    set_header(response, X_CONTENT_TYPE_OPTIONS, "nosniff");
    set_header(response, REFERRER_POLICY, "no-referrer");
}

/// Reads the web app's files from a folder.
fn read_folder(folder: &Path) -> io::Result<Vec<(String, Bytes)>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().into_string().map_err(invalid_name_error)?;
        let bytes = fs::read(entry.path())?;
        files.push((name, Bytes::from(bytes)));
    }
    Ok(files)
}

fn invalid_name_error(name: OsString) -> io::Error {
    io::Error::other(format!("{} is not a valid UTF-8 file name", name.display()))
}

/// Builds a plain text response that is not cached.
pub(super) fn plain_text(status: StatusCode, text: impl Into<String>) -> HttpResponse {
    response(status, "text/plain; charset=utf-8", text.into())
}

/// Builds a successful JSON response that is not cached.
pub(super) fn json(text: impl Into<Bytes>) -> HttpResponse {
    response(StatusCode::OK, "application/json", text)
}

/// Builds a response that is not cached.
pub(super) fn response(
    status: StatusCode,
    media_type: &'static str,
    body: impl Into<Bytes>,
) -> HttpResponse {
    let mut response = Response::new(Full::new(body.into()));
    *response.status_mut() = status;
    set_header(&mut response, CONTENT_TYPE, media_type);
    set_header(&mut response, CACHE_CONTROL, "no-store");
    response
}

/// Builds a response without a body.
pub(super) fn empty(status: StatusCode) -> HttpResponse {
    let mut response = Response::new(Full::default());
    *response.status_mut() = status;
    response
}

/// Sets a header of a response to a constant value.
pub(super) fn set_header<B>(response: &mut Response<B>, name: HeaderName, value: &'static str) {
    response.headers_mut().insert(name, HeaderValue::from_static(value));
}

/// Builds the web app's Content Security Policy. `origins` are those of the cluster's servers.
///
/// The web app may load code only from this server. It may connect to any of the cluster's servers,
/// and show images and media from them. `blob:` URLs are allowed for the previews of files that are
/// being uploaded.
pub(super) fn policy(origins: &[String]) -> HeaderValue {
    let sources: Vec<_> = origins.iter().map(|origin| policy_source(origin)).collect();
    let mut connect = String::from("'self'");
    for source in &sources {
        // Also allow WebSockets: `http` becomes `ws`, and `https` becomes `wss`.
        connect.push_str(&format!(" {source} {}", source.replacen("http", "ws", 1)));
    }

    // All the sources, each preceded by a space.
    let servers: String = sources.iter().flat_map(|source| [" ", source.as_str()]).collect();
    let policy = format!(
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; \
         img-src 'self' data: blob:{servers}; media-src 'self' blob:{servers}; \
         manifest-src 'self'; worker-src 'self'; connect-src {connect}; base-uri 'none'; \
         form-action 'none'; frame-ancestors 'none'"
    );

    // The configuration only accepts addresses that are valid in a header.
    HeaderValue::try_from(policy).unwrap_or(HeaderValue::from_static("default-src 'none'"))
}

/// Writes an origin as a source for the Content Security Policy. A policy can't name an IPv6
/// address, so such an address becomes a wildcard: `https://[fd00::1]:8443` gives `https://*:8443`.
fn policy_source(origin: &str) -> String {
    if let Some((scheme, _)) = origin.split_once('[')
        && let Some((_, port)) = origin.split_once(']')
    {
        return format!("{scheme}*{port}");
    }
    origin.to_owned()
}

/// Whether the browser lists this encoding in `Accept-Encoding`. Weights (`;q=`) are ignored.
fn accepts_encoding(request_headers: &HeaderMap, encoding: &str) -> bool {
    let header = request_headers.get(ACCEPT_ENCODING).and_then(|value| value.to_str().ok());
    let mut entries = header.unwrap_or_default().split(',');
    entries.any(|entry| entry.split(';').next().is_some_and(|name| name.trim() == encoding))
}

/// Returns the media type of a file, according to the extension of its name.
fn content_type(name: &str) -> &'static str {
    match name.rsplit_once('.').map_or("", |(_, extension)| extension) {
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

    fn headers_of(given: &[(HeaderName, &str)]) -> HeaderMap {
        let header = |(name, value): &(HeaderName, &str)| {
            (name.clone(), HeaderValue::from_str(value).unwrap())
        };
        given.iter().map(header).collect()
    }

    /// Builds assets from these files. Each file's `ETag` is its name in quotes.
    fn assets_of(files: &[File]) -> Assets {
        let contents = |&(name, bytes): &File| {
            let bytes = Bytes::from_static(bytes);
            let tag = format!("\"{name}\"");
            (name.to_owned(), Contents { bytes, tag })
        };
        Assets { files: files.iter().map(contents).collect() }
    }

    #[test]
    fn only_embedded_files_are_served() {
        let assets = Assets::new(&[("index.html", b"a page")]);
        let page = assets.file("/", &headers_of(&[])).unwrap();
        assert_eq!(page.headers()[CONTENT_TYPE], "text/html; charset=utf-8");
        for path in ["", "/../Cargo.toml", "//etc/passwd", "/index.html/", "/nothing"] {
            assert!(assets.file(path, &headers_of(&[])).is_none(), "{path}");
        }
    }

    #[test]
    fn override_folder_is_read() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("index.html"), "a page").unwrap();
        let page = [("index.html".to_owned(), Bytes::from_static(b"a page"))];
        assert_eq!(read_folder(folder.path()).unwrap(), page);
        assert!(read_folder(&folder.path().join("none")).is_err());
    }

    #[test]
    fn smallest_accepted_encoding_is_served_and_cached() {
        let assets = assets_of(&[("a.js", b"long"), ("a.js.br", b"b"), ("a.js.gz", b"gz")]);
        let get = |encodings, cached_tag| {
            let request_headers =
                headers_of(&[(ACCEPT_ENCODING, encodings), (IF_NONE_MATCH, cached_tag)]);
            let response = assets.file("/a.js", &request_headers).unwrap();
            let encoding = response.headers().get(CONTENT_ENCODING).cloned();
            (response.status().as_u16(), encoding.map(|name| name.to_str().unwrap().to_owned()))
        };
        assert_eq!(get("gzip, deflate, br;q=1", ""), (200, Some("br".into())));
        assert_eq!(get("gzip", ""), (200, Some("gzip".into())));
        assert_eq!(get("identity", ""), (200, None));
        assert_eq!(get("br", "\"a.js.br\""), (304, None));
        assert_eq!(get("gzip", "\"a.js.br\""), (200, Some("gzip".into())));
    }

    #[test]
    fn policy_allows_only_the_cluster() {
        let origins = ["https://one.example".to_owned(), "http://127.0.0.1:7401".to_owned()];
        let policy = policy(&origins);
        let policy = policy.to_str().unwrap();
        let connect = "connect-src 'self' https://one.example wss://one.example \
                       http://127.0.0.1:7401 ws://127.0.0.1:7401;";
        assert!(policy.contains(connect), "{policy}");
        for files in ["img-src 'self' data: blob:", "media-src 'self' blob:"] {
            let files = format!("{files} https://one.example http://127.0.0.1:7401;");
            assert!(policy.contains(&files), "{policy}");
        }
        assert!(policy.starts_with("default-src 'none';") && !policy.contains("unsafe-inline"));
    }

    #[test]
    fn policy_allows_an_ipv6_address_by_its_port() {
        let policy = policy(&["https://[fd00::1]:8443".to_owned()]);
        assert!(
            policy.to_str().unwrap().contains("connect-src 'self' https://*:8443 wss://*:8443;")
        );
    }

    #[test]
    fn only_names_with_a_hash_are_immutable() {
        assert!(["locale-de-088b6fff.txt", "index-LW465AFC.js"].into_iter().all(has_content_hash));
        assert!(
            !["worker.js", "icon-192.png", "icon-mentions.svg"].into_iter().any(has_content_hash)
        );
    }
}
