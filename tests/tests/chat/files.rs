//! `chatty upload` and `chatty download`.

use chatty_core::types::file::PIECE_BYTES;
use chatty_tests::{TestCluster, random_file};

const PIECE: u64 = PIECE_BYTES as u64;

#[test]
fn files_of_every_size_arrive_unchanged_on_every_server() {
    let cluster = TestCluster::up(3);
    let sizes = [0, 1, PIECE, PIECE + 1, 12 * PIECE - 1];
    for size in sizes {
        let file = random_file(cluster.folder(), &format!("{size}.bin"), size);
        let mid = cluster.person("ann").on("s1").upload("lobby", &file);
        for server in cluster.names() {
            cluster.person("bob").on(&server).assert_downloads("lobby", &mid, &file);
        }
    }
    for server in cluster.names() {
        cluster.wait_for_files(&server, sizes.len());
    }
}
