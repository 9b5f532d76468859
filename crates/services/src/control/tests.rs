//! Tests of the control socket.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use tempfile::TempDir;

use super::*;

fn long_folder(dir: &Path) -> std::path::PathBuf {
    let deep = dir.join("a".repeat(120)).join("b".repeat(120));
    std::fs::create_dir_all(&deep).unwrap();
    deep
}

#[tokio::test]
async fn socket_is_private_replaces_a_stale_one_and_allows_long_paths() {
    let dir = TempDir::new().unwrap();
    for folder in [dir.path().to_owned(), long_folder(dir.path())] {
        let file = folder.join("control.sock");
        // What a killed process leaves.
        let stale = Socket::bind(&folder).unwrap();
        std::mem::forget(stale);
        assert!(file.exists());

        let socket = Socket::bind(&folder).unwrap();
        let mode = std::fs::symlink_metadata(&file).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        let connected = socket::connect(&folder).unwrap();
        let accepted = socket.listener().accept().await.unwrap();
        drop((connected, accepted, socket));

        assert!(!file.exists(), "no server, no socket");
        assert!(socket::connect(&folder).is_err());
    }
}
