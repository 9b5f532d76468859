//! `import --download-files`: fetches the files that Slack's export only links to.
//!
//! The files are saved in a download folder. The import then reads the export again, and finds them
//! there. A file gets its final name only when it is complete, so a later run downloads only what
//! is still missing. A failed download doesn't stop the import, but is reported in its summary.
//!
//! Links contain Slack tokens, so no link and no text of a response is ever reported.
//!
//! - `client`: downloading one file
//! - `hosts`: which hosts may be contacted, and which may see a token

mod client;
mod hosts;

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io::{self, Read as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_archive::{Download, Tally};
use chatty_services::system::http_client::Tls;
use clap::Args;
use futures_util::{StreamExt as _, stream};
use indicatif::ProgressBar;

use client::{Client, Connector, DownloadError};
use hosts::Token;

/// The environment variable that has the token if no `--slack-token-file` is given.
const TOKEN_VARIABLE: &str = "SLACK_TOKEN";
/// How much of the token file is read.
const TOKEN_BYTES_MAX: u64 = 4096;
/// How many files are downloaded at once.
const CONCURRENT_MAX: usize = 4;
const FIRST_RETRY_DELAY: Duration = Duration::from_secs(1);
/// The file in the download folder that lists the failures of the last run.
const FAILURES_FILE: &str = "failed.txt";

/// The arguments of `import` that are about downloads.
#[derive(Debug, Args)]
pub(super) struct DownloadArgs {
    /// Download the files, photos and emoji that Slack's export only links to.
    #[arg(long)]
    pub(super) download_files: bool,
    /// Where to keep the downloads [default: the export's path, followed by .downloads].
    #[arg(long, value_name = "DIR", requires = "download_files")]
    download_folder: Option<PathBuf>,
    /// A file with a Slack token that has the scope files:read, for links that don't work without
    /// one [default: the token in $SLACK_TOKEN].
    #[arg(long, value_name = "FILE", requires = "download_files")]
    slack_token_file: Option<PathBuf>,
}

/// Downloads the files of one export.
pub(super) struct Downloader {
    /// The download folder.
    pub(super) folder: PathBuf,
    /// The operator's Slack token, if they gave one.
    token: Option<Token>,
}

impl Downloader {
    /// Prepares the downloads for the export at this path. Returns `None` without
    /// `--download-files`.
    ///
    /// # Errors
    /// The token can't be read, or is malformed.
    pub(super) fn new(args: &DownloadArgs, export: &Path) -> io::Result<Option<Self>> {
        if !args.download_files {
            return Ok(None);
        }

        let token_text = match &args.slack_token_file {
            Some(path) => Some(read_token(path)?),
            None => std::env::var(TOKEN_VARIABLE).ok().filter(|token| !token.is_empty()),
        };

        let export = export.canonicalize().unwrap_or_else(|_| export.to_owned());
        let beside_export = || export.with_added_extension("downloads");
        let folder = args.download_folder.clone().unwrap_or_else(beside_export);

        let token = token_text.as_deref().map(Token::new).transpose()?;
        Ok(Some(Self { folder, token }))
    }

    /// Downloads the files. Each key of `downloads` is the name that its file gets in the folder.
    /// Returns the number of failed downloads for each reason.
    ///
    /// # Errors
    /// The folder can't be written, or another import is using it.
    pub(super) fn run(
        self,
        downloads: &BTreeMap<String, Download>,
        bar: &ProgressBar,
    ) -> io::Result<Tally> {
        let client = Client::new(Tls::default(), self.token, FIRST_RETRY_DELAY);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let result = runtime.block_on(download_all(&client, downloads, &self.folder, bar));
        result.map_err(|error| {
            io::Error::other(format!(
                "can't save downloads in {}: {error}; choose another place with --download-folder",
                self.folder.display()
            ))
        })
    }
}

/// Reads the token file. The error omits the path, because the operator may have passed the token
/// itself by mistake.
fn read_token(path: &Path) -> io::Result<String> {
    let read = fs::File::open(path).and_then(|file| io::read_to_string(file.take(TOKEN_BYTES_MAX)));
    read.map_err(|error| io::Error::other(format!("can't read the --slack-token-file: {error}")))
}

/// Does the work of [`Downloader::run`], and lists the failed downloads in [`FAILURES_FILE`].
async fn download_all(
    client: &Client<impl Connector>,
    downloads: &BTreeMap<String, Download>,
    folder: &Path,
    bar: &ProgressBar,
) -> io::Result<Tally> {
    // Only this user may read the folder, because it will have files from private channels.
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;

    // Lock the folder, because two runs would write the same partial files. If locking fails for
    // another reason than a second run, go on without the lock.
    let lock = fs::File::open(folder)?;
    let lock_result = lock.try_lock();
    if matches!(lock_result, Err(fs::TryLockError::WouldBlock)) {
        return Err(io::Error::other("another import is downloading there"));
    }

    let transfers = stream::iter(downloads).map(|(file_name, download)| async move {
        (download, client.save(download, &folder.join(file_name)).await)
    });
    let mut results = transfers.buffer_unordered(CONCURRENT_MAX).enumerate();

    let mut failures = Tally::default();
    let mut failure_list = String::new();
    let failures_path = folder.join(FAILURES_FILE);
    bar.set_message("Downloading files");

    while let Some((index, (download, result))) = results.next().await {
        bar.set_message(format!("Downloading files: {}/{}", index + 1, downloads.len()));
        let error = match result {
            Ok(()) => continue,
            Err(DownloadError::Disk(error)) => return Err(error),
            Err(error) => error,
        };

        let name = download.name.escape_debug();
        let example = || format!("{name}; all are in {}", failures_path.display());
        failures.add(&format!("not downloaded, because {error}"), example);
        failure_list.push_str(&format!("{name}: {error}\n"));
    }

    fs::write(failures_path, failure_list)?;
    Ok(failures)
}

#[cfg(test)]
mod tests;
