//! HTTP/2, with curl as the client.

use std::fs;
use std::process::Command;

use chatty_core::types::file::PIECE_BYTES;
use chatty_tests::TestCluster;

use super::file_urls::support::{File, User, content};

#[test]
fn pages_and_files_travel_over_http2_and_http1_still_works() {
    let cluster = TestCluster::stopped(1);
    let folder = cluster.folder();
    let port = cluster.base_port() + 9;
    let run = |program: &str, arguments: &str| {
        let arguments = arguments.split_whitespace();
        let done = Command::new(program).args(arguments).current_dir(folder).output().unwrap();
        assert!(done.status.success(), "{done:?}");
        String::from_utf8(done.stdout).unwrap()
    };
    run(
        "openssl",
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=127.0.0.1
         -addext subjectAltName=IP:127.0.0.1 -keyout web.key -out web.pem",
    );
    let origin = format!("https://127.0.0.1:{port}");
    let web = format!(
        "\n[web]\nlisten = ['127.0.0.1:{port}']\naddress = '{origin}'\n\
         certificate = '{0}/web.pem'\nkey = '{0}/web.key'\n",
        folder.display()
    );
    cluster.server("s1").edit_config("\n[web]\n", &web).unwrap();
    cluster.start_all();
    let curl = |options: &str, path: &str| {
        let common = "-sS --noproxy * --cacert web.pem -o body -w %{http_version}:%{http_code}";
        run("curl", &format!("{common} {options} {origin}{path}"))
    };
    let body = || fs::read(folder.join("body")).unwrap();

    assert_eq!(curl("--http1.1", "/"), "1.1:200");
    let page = body();
    assert_eq!((curl("--http2", "/").as_str(), body()), ("2:200", page));
    let other_name = "--http2 -H Host:other.example -H Sec-Fetch-Mode:navigate";
    assert_eq!(curl(other_name, "/"), "2:421");

    let ann = User::in_room(&cluster, "ann", "photos");
    let file = File::new("report.bin", content(PIECE_BYTES + 100));
    let path = ann.path_of(ann.announce("photos", &file));
    for part in ["hashes", "0", "1"] {
        fs::write(folder.join("part"), file.part(part)).unwrap();
        assert_eq!(curl("--http2 -T part", &format!("{path}/{part}")), "2:204");
    }
    assert_eq!(curl("--http2", &path), "2:200");
    assert!(body() == file.bytes);
}
