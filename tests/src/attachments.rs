//! Test files, and uploading and downloading them with `chatty`.

use std::fs::File;
use std::io::{Read, Write as _};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use chatty_core::types::file::PIECE_BYTES;

use crate::client::TestUser;
use crate::cluster::TestCluster;
use crate::files::files_below;
use crate::wait::{LONG, eventually};

/// Writes a file of pseudo-random bytes, which depend on its name and size. Returns its path.
///
/// # Panics
/// If it can't be written.
#[track_caller]
pub fn random_file(folder: &Path, name: &str, size: u64) -> PathBuf {
    let mut state = name.bytes().fold(size, |sum, byte| sum.wrapping_mul(31) ^ u64::from(byte)) | 1;
    let mut next = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state.to_le_bytes()
    };
    let mut piece: Vec<u8> = (0..PIECE_BYTES / 8).flat_map(|_| next()).collect();
    let path = folder.join(name);
    let mut file = File::create(&path).expect("a new file");
    for offset in (0..size).step_by(PIECE_BYTES) {
        // Each piece is different, and the first doesn't start like an image.
        piece[..8].copy_from_slice(&offset.to_be_bytes());
        let len = (size - offset).min(PIECE_BYTES as u64) as usize;
        file.write_all(&piece[..len]).expect("the disk has space");
    }
    path
}

/// Whether two streams have the same bytes. It reads a piece of each at a time.
///
/// # Panics
/// If one can't be read.
#[track_caller]
pub fn same_bytes(mut one: impl Read, mut other: impl Read) -> bool {
    let next = |stream: &mut dyn Read| {
        let mut piece = Vec::with_capacity(PIECE_BYTES);
        stream.take(PIECE_BYTES as u64).read_to_end(&mut piece).expect("it is readable");
        piece
    };
    loop {
        let piece = next(&mut one);
        if piece != next(&mut other) {
            return false;
        }
        if piece.is_empty() {
            return true;
        }
    }
}

impl TestUser {
    /// Uploads a file to a room or to `@nick`, waits until it is replicated, and returns its
    /// message's ID.
    #[track_caller]
    pub fn upload(&self, room: &str, file: &Path) -> String {
        let receipts = self.ok(&["upload", room, file.to_str().expect("a readable path")]);
        receipts[0]["mid"].as_str().expect("a message ID").to_owned()
    }

    /// Downloads a message's file into memory.
    ///
    /// # Panics
    /// If that fails.
    #[track_caller]
    pub fn download(&self, room: &str, mid: &str) -> Vec<u8> {
        let done = self.run_with_input(&["download", room, mid, "-o", "-"], b"");
        let errors = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.success(), "{} can't download {mid}: {errors}", self.nick());
        done.stdout
    }

    /// Checks that a message's file, which may be large, has the same bytes as `expected`.
    #[track_caller]
    pub fn assert_downloads(&self, room: &str, mid: &str, expected: &Path) {
        let mut command = self.command(&["download", room, mid, "-o", "-"]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("chatty runs");
        let expected_bytes = File::open(expected).expect("the original");
        let is_same = same_bytes(child.stdout.take().expect("a pipe"), expected_bytes);
        let done = child.wait_with_output().expect("our child");
        assert!(is_same && done.status.success(), "{mid} is not {}: {done:?}", expected.display());
    }
}

impl TestCluster {
    /// The attachments on a server's disk. Each starts with the file's content. Incomplete ones have
    /// the extension `part`.
    pub fn stored_files(&self, server: &str) -> Vec<PathBuf> {
        let folder = self.server(server).data().join("files");
        if folder.is_dir() { files_below(&folder) } else { Vec::new() }
    }

    /// Waits until a server has exactly this many attachments, and all are whole. Returns them.
    #[track_caller]
    pub fn wait_for_files(&self, server: &str, count: usize) -> Vec<PathBuf> {
        eventually(&format!("{server} has {count} whole files"), LONG, || {
            let files = self.stored_files(server);
            let is_done = files.len() == count && files.iter().all(|it| it.extension().is_none());
            if is_done { Ok(files) } else { Err(format!("{files:?}")) }
        })
    }
}
