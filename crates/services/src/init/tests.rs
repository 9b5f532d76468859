//! Tests of cluster creation.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;

use tempfile::TempDir;

use super::*;

fn three() -> ClusterSpec {
    ClusterSpec { count: Some(3), base_port: Some(7600), ..ClusterSpec::default() }
}

fn named(servers: &[(&str, &str)]) -> ClusterSpec {
    let named = servers.iter().map(|(n, a)| (n.to_string(), a.to_string())).collect();
    ClusterSpec { named, ..ClusterSpec::default() }
}

/// Every file under a folder with what it holds.
fn contents(dir: &Path) -> BTreeMap<PathBuf, String> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(contents(&path));
        } else {
            files.insert(path.clone(), fs::read_to_string(&path).unwrap());
        }
    }
    files
}

#[test]
fn unreadable_cluster_is_not_treated_as_missing() {
    if !nix::unistd::Uid::effective().is_root() {
        return; // only root can switch users
    }
    let dir = TempDir::new().unwrap();
    let [theirs, mine] = ["theirs", "mine"].map(|name| dir.path().join(name));
    init(&theirs, &three()).unwrap();
    fs::create_dir(&mine).unwrap();
    for folder in [dir.path(), &mine] {
        std::os::unix::fs::chown(folder, Some(65534), Some(65534)).unwrap();
    }
    let error =
        chatty_runtime::system::file_owner::as_owner_of(&mine, || open(&theirs).unwrap_err());
    assert!(error.to_string().contains("theirs belongs to root"), "{error}");
}

#[test]
fn a_second_call_changes_nothing() {
    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join("notes.txt"), "mine").unwrap();
    let first = init(dir.path(), &three()).unwrap();
    let before = contents(dir.path());

    let again = init(dir.path(), &three()).unwrap();
    init(dir.path(), &ClusterSpec::default()).unwrap();

    assert_eq!(contents(dir.path()), before);
    assert_eq!(again.url(), first.url());
    assert!(first.url().starts_with("chatty://127.0.0.1:7600,127.0.0.1:7601,127.0.0.1:7602/#"));
}

#[test]
fn owner_link_is_printed_once_and_survives_an_interrupted_call() {
    let dir = TempDir::new().unwrap();
    // A folder in place of a file makes the call fail, as a full disk would.
    let in_the_way = dir.path().join("client.toml.new");
    fs::create_dir(&in_the_way).unwrap();
    init(dir.path(), &three()).unwrap_err();
    fs::remove_dir(&in_the_way).unwrap();

    let cluster = init(dir.path(), &three()).unwrap();

    // Like a closed pipe.
    cluster.print_owner_link(&mut std::io::Cursor::new([0_u8; 0]));
    let mut events = Vec::new();
    cluster.print_owner_link(&mut events);
    let once = String::from_utf8(events.clone()).unwrap();
    assert!(once.starts_with("\nTo become the owner of the chat, "), "{once}");
    cluster.print_owner_link(&mut events);
    assert_eq!(events, once.as_bytes());
}

#[test]
fn missing_files_are_recreated_with_the_same_identity() {
    let dir = TempDir::new().unwrap();
    init(dir.path(), &three()).unwrap();
    let before = contents(dir.path());
    let s2 = Layout::of(dir.path()).server(&ServerName::new("s2").unwrap());
    let identity = |cert: &Path| identity_of(&fs::read_to_string(cert).unwrap()).unwrap().0;
    let held = identity(&s2.cert());

    for file in [s2.key(), s2.token_key(), s2.config(), Layout::of(dir.path()).client()] {
        fs::remove_file(&file).unwrap();
        init(dir.path(), &ClusterSpec::default()).unwrap();
        assert!(file == s2.key() || before[&file] == fs::read_to_string(&file).unwrap());
    }
    assert_eq!(identity(&s2.cert()), held);
}

#[test]
fn secrets_are_readable_only_by_their_owner() {
    let dir = TempDir::new().unwrap();
    init(dir.path(), &three()).unwrap();
    let layout = Layout::of(dir.path());
    let s1 = layout.server(&ServerName::new("s1").unwrap());
    for file in [layout.authority_key(), layout.token_key(), s1.key(), s1.token_key()] {
        let mode = fs::metadata(&file).unwrap().permissions().mode();
        assert_eq!(mode & 0o077, 0, "{}", file.display());
    }
}

#[test]
fn another_cluster_in_the_same_folder_is_refused_with_the_reason() {
    let dir = TempDir::new().unwrap();
    init(dir.path(), &three()).unwrap();
    let before = contents(dir.path());
    let others = [
        (ClusterSpec { count: Some(5), ..ClusterSpec::default() }, "not 5 servers"),
        (
            ClusterSpec { base_port: Some(9000), ..ClusterSpec::default() },
            "not servers starting at port 9000",
        ),
        (named(&[("s1", "10.0.0.1:7400")]), "not 1 server (s1 at 10.0.0.1:7400)"),
    ];
    for (other, expected) in others {
        let error = init(dir.path(), &other).unwrap_err().to_string();
        assert!(error.contains("3 servers") && error.contains(expected), "{error}");
        assert!(!error.contains('\n'), "{error}");
    }
    assert_eq!(contents(dir.path()), before);
}

#[test]
fn invalid_servers_are_refused_before_anything_is_created() {
    let dir = TempDir::new().unwrap();
    let inside = dir.path().join("new");
    let wanted = [
        ClusterSpec { count: Some(0), ..ClusterSpec::default() },
        ClusterSpec { count: Some(65), ..ClusterSpec::default() },
        ClusterSpec { base_port: Some(65_535), ..ClusterSpec::default() },
        named(&[("s1", "a:1"), ("s1", "b:1")]),
        named(&[("s1", "nowhere")]),
        named(&[("S 1", "a:1")]),
    ];
    for wanted in wanted {
        assert!(matches!(init(&inside, &wanted), Err(InitError::InvalidRequest(_))), "{wanted:?}");
    }
    assert!(!inside.exists());
}

#[test]
fn a_named_server_listens_at_its_address_or_on_all_of_them() {
    let dir = TempDir::new().unwrap();
    let wanted = named(&[("s1", "10.0.0.1:7400"), ("eu-2", "chat.example.org:7500")]);
    let cluster = init(dir.path(), &wanted).unwrap();
    let listen = |at: usize| {
        let name = &cluster.servers[at].name;
        config::load(&cluster.layout.server(name).config()).unwrap().listen.to_string()
    };
    assert_eq!([listen(0), listen(1)], ["10.0.0.1:7400", "[::]:7500"]);
}

#[test]
fn reissue_increments_the_generation() {
    let dir = TempDir::new().unwrap();
    init(dir.path(), &three()).unwrap();
    let first = reissue(dir.path(), "s2").unwrap();
    let second = reissue(dir.path(), "s2").unwrap();
    assert_eq!((first.generation, second.generation), (1, 2));
    assert_ne!(first.server, second.server);

    let s2 = Layout::of(dir.path()).server(&ServerName::new("s2").unwrap());
    let pem = fs::read_to_string(s2.cert()).unwrap();
    assert_eq!(identity_of(&pem).unwrap().0, second);
    init(dir.path(), &ClusterSpec::default()).unwrap();
    assert_eq!(fs::read_to_string(s2.cert()).unwrap(), pem, "init keeps the newest");

    let error = reissue(dir.path(), "s9").unwrap_err().to_string();
    assert_eq!(error, "the cluster has no server s9; it has s1, s2, s3");
}

#[test]
fn mistaken_reissue_can_be_undone() {
    let dir = TempDir::new().unwrap();
    init(dir.path(), &three()).unwrap();
    let s2 = Layout::of(dir.path()).server(&ServerName::new("s2").unwrap());
    let read = |files: [&str; 2]| files.map(|file| fs::read_to_string(s2.dir.join(file)).unwrap());
    let first = read(["server.pem", "server.key"]);

    reissue(dir.path(), "s2").unwrap();
    let second = read(["server.pem", "server.key"]);
    reissue(dir.path(), "s2").unwrap();

    assert_eq!(read(["server.0.pem", "server.0.key"]), first);
    assert_eq!(read(["server.1.pem", "server.1.key"]), second);
}

#[test]
fn saved_previous_key_is_never_overwritten() {
    let dir = TempDir::new().unwrap();
    init(dir.path(), &three()).unwrap();
    let s2 = Layout::of(dir.path()).server(&ServerName::new("s2").unwrap());
    let first = fs::read_to_string(s2.key()).unwrap();
    reissue(dir.path(), "s2").unwrap();
    // The operator restores the certificate but forgets the key.
    fs::rename(s2.dir.join("server.0.pem"), s2.cert()).unwrap();
    reissue(dir.path(), "s2").unwrap();
    assert_eq!(fs::read_to_string(s2.dir.join("server.0.key")).unwrap(), first);
}

#[test]
fn leftovers_of_another_cluster_are_reported_before_anything_is_created() {
    for part in ["client.toml", "token.key", "servers/s1/server.toml"] {
        let dir = TempDir::new().unwrap();
        let file = dir.path().join(part);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, "of another").unwrap();
        let before = contents(dir.path());

        let error = init(dir.path(), &three()).unwrap_err().to_string();

        assert!(error.contains("cluster.toml or use another folder"), "{error}");
        assert_eq!(contents(dir.path()), before);
    }
}

#[test]
fn the_guest_setting_of_a_new_cluster_covers_programs_and_the_web_app() {
    use chatty_core::io::GuestPolicy;

    let dir = TempDir::new().unwrap();
    let set_up = |guests| {
        init_with(dir.path(), &three(), Setup { guests, starts_here: true, irc_offset: None })
    };
    let cluster = set_up(Some(GuestPolicy::Refused)).unwrap();
    for server in &cluster.servers {
        let config = config::load(&cluster.layout.server(&server.name).config()).unwrap();
        assert_eq!([config.guests, config.web.guests], [GuestPolicy::Refused; 2]);
    }
    let before = contents(dir.path());

    set_up(Some(GuestPolicy::Refused)).unwrap();
    set_up(None).unwrap();
    let error = set_up(Some(GuestPolicy::Allowed)).unwrap_err().to_string();

    assert!(error.contains("set guests = \"yes\" at the top of"), "{error}");
    assert_eq!(contents(dir.path()), before);
}
