//! Tests of configuration parsing and validation.

use super::*;

fn text() -> String {
    let server = |n: u16| ServerAddr {
        name: ServerName::new(format!("s{n}")).unwrap(),
        addr: format!("127.0.0.1:{}", 7399 + n),
    };
    let listen = "127.0.0.1:7400".parse().unwrap();
    template(&ServerName::new("s1").unwrap(), listen, &[server(1), server(2), server(3)])
}

fn error(text: &str) -> String {
    parse(Path::new("/etc/chatty/server.toml"), text).unwrap_err().to_string()
}

#[test]
fn the_template_is_a_configuration_with_the_defaults() {
    let config = parse(Path::new("/etc/chatty/server.toml"), &text()).unwrap();
    assert_eq!(config.data, Path::new("/etc/chatty/data"));
    assert_eq!(config.address(), "127.0.0.1:7400");
    assert_eq!((config.feeds, config.limits), (Feeds::DEFAULT, Limits::default()));
    assert_eq!(config.servers.len(), 3);
}

#[test]
fn every_commented_key_of_the_template_is_its_default() {
    let keys = [
        "feeds = ",
        "listen = ",
        "trusted_proxies = ",
        "guests = ",
        "sessions = ",
        "address_sessions = ",
        "attach_lag = ",
        "session_rate = ",
        "room_rate = ",
        "guest_rate = ",
        "guest_burst = ",
        "accounts = ",
        "password_length = ",
        "rooms = ",
        "rooms_founded = ",
        "conversations = ",
        "conversations_each = ",
        "list_rate = ",
        "file_size = ",
        "account_files_size = ",
        "cluster_files_size = ",
        "session_queue_kib = ",
        "live_queue_kib = ",
        "unsaved_kib = ",
        "disk_reserve_mib = ",
        "watchdog_seconds = ",
        "settled_seconds = ",
        "days = ",
        "messages = ",
        "check_seconds = ",
        "purge_seconds = ",
        "level = ",
        "format = ",
    ];
    let mut template = text();
    for key in keys {
        let commented = format!("# {key}");
        // Native clients and the web app each have this key.
        let times = if key == "guests = " { 2 } else { 1 };
        assert_eq!(template.matches(&commented).count(), times, "{key}");
        template = template.replace(&commented, key);
    }
    let parse = |text: &str| parse(Path::new("f"), text).unwrap();
    assert_eq!(parse(&template), parse(&text()));
}

#[test]
fn each_error_is_one_line_with_file_line_key_and_fix() {
    let mistakes = [
        ("listen = ", "lisen = ", "lisen: unknown key"),
        (
            "listen = \"127.0.0.1:7400\"",
            "listen = \"7400\"",
            "listen: \"7400\" is not address:port",
        ),
        ("listen = \"127.0.0.1:7400\"", "listen = 7400", "listen: 7400 is not a string"),
        ("name = \"s1\"", "name = \"S1\"", "name: use 1 to 32"),
        (
            "# feeds = 2",
            "feeds = 0",
            "feeds: 0 is not valid; use \"all\" or a number from 1 to 255",
        ),
        ("# feeds = 2", "feeds = \"some\"", "\"all\" or a number from 1 to 255"),
        (
            "# listen = [",
            "listen = [7400, ",
            "web.listen: 7400 is not a string; use quoted strings, as in [\"0.0.0.0:443\"]",
        ),
        ("# listen = [", "listen = [\"443\", ", "web.listen: \"443\" is not address:port"),
        (
            "# trusted_proxies = []",
            "trusted_proxies = \"10.0.0.0/33\"",
            "web.trusted_proxies: \"10.0.0.0/33\" is not an IP address or a network",
        ),
        ("# guests = \"yes\"", "guests = \"maybe\"", "use \"yes\" or \"no\""),
        ("# trusted_proxies = []", "key = \"a\"", "web.key: a key needs its certificate"),
        (
            "# trusted_proxies = []",
            "address = \"chat.example.org\"",
            "web.address: \"chat.example.org\" does not begin with https://",
        ),
        (
            "# sessions = 20000",
            "sessions = \"many\"",
            "limits.sessions: \"many\" is not valid; use a whole number of at least 1, or \
             remove the key to use the default, 20000",
        ),
        (
            "# sessions = 20000",
            "sesions = 5",
            "limits.sesions: unknown key; did you mean sessions? [limits] has",
        ),
        ("# room_rate = 10000", "room_rate = 0", "limits.room_rate: 0 is not valid"),
        ("# room_rate = 10000", "room_rate = 5000000000", "from 1 to 4294967295"),
        (
            "# watchdog_seconds = 30",
            "watchdog_seconds = 0",
            "limits.watchdog_seconds: 0 is not valid",
        ),
        ("# accounts = 1000000", "accounts = -1", "limits.accounts: -1 is not valid"),
        ("# attach_lag = 10000", "attach_lag = 1.5", "limits.attach_lag: 1.5 is not valid"),
        ("# unsaved_kib = 65536", "unsaved_kib = 63", "a whole number of at least 64"),
        (
            "# file_size = \"100 MB\"",
            "file_size = \"big\"",
            "limits.file_size: \"big\" is not a size",
        ),
        ("# file_size = \"100 MB\"", "file_size = \"9 GB\"", "too large; use at most \"8 GiB\""),
        ("# days = 0", "days = true", "retention.days: true is not valid"),
        (
            "# format = \"human\"",
            "format = \"xml\"",
            "log.format: \"xml\" is not a log format; use \"human\"",
        ),
        (
            "# level = \"info\"",
            "level = \"loud\"",
            "log.level: \"loud\" is not a log level; use \"error\"",
        ),
        ("127.0.0.1:7402", "nowhere", "\"nowhere\" of s3 is not host:port"),
        ("127.0.0.1:7402", "127.0.0.1:7401", "same name or address as another server"),
        ("addr = \"127.0.0.1:7402\"", "", "servers.addr: it is missing; add a line such as addr ="),
    ];
    for (right, wrong, expected) in mistakes {
        let line = text().lines().position(|line| line.contains(right)).expect(right) + 1;
        let error = error(&text().replacen(right, wrong, 1));
        // For a server entry, the error points to its heading.
        let near = (line - 2..=line)
            .any(|line| error.starts_with(&format!("/etc/chatty/server.toml, line {line}: ")));
        assert!(near, "line {line}: {error}");
        assert!(error.contains(expected) && !error.contains('\n'), "{expected}: {error}");
    }
}

#[test]
fn missing_key_is_reported_with_a_line_to_add() {
    let missing = [
        ("data = \"data\"", "", "data: it is missing; add a line such as data = \"data\""),
        (
            "# trusted_proxies = []",
            "certificate = \"a\"",
            "web.key: it is missing; add a line such as key = \"privkey.pem\"",
        ),
        ("name = \"s1\"", "name = \"s9\"", "s9 itself is not in the list (s1, s2, s3); add it"),
    ];
    for (right, wrong, expected) in missing {
        let error = error(&text().replacen(right, wrong, 1));
        assert!(error.starts_with("/etc/chatty/server.toml"), "{error}");
        assert!(error.contains(expected) && !error.contains('\n'), "{error}");
    }
}

#[test]
fn web_app_is_enabled_by_default_only_on_loopback() {
    let web = |text: &str| parse(Path::new("/etc/chatty/server.toml"), text).unwrap().web;
    let here = web(&text());
    assert_eq!(here.listen, [SocketAddr::from(([127, 0, 0, 1], 7400))]);
    let pages = ["http://127.0.0.1:7400", "http://127.0.0.1:7401", "http://127.0.0.1:7402"];
    assert_eq!(here.addresses, pages.map(|page| Some(page.to_owned())));

    let out = text().replace("127.0.0.1:740", "10.0.0.1:740");
    assert_eq!(web(&out), Web { addresses: vec![None; 3], ..Web::default() });
    let named = out
        .replace("# trusted_proxies = []", "listen = \"0.0.0.0:443\"\naddress = \"https://one\"")
        .replace("\"10.0.0.1:7401\"", "\"10.0.0.1:7401\"\npage = \"https://two\"");
    let named = web(&named);
    assert_eq!(named.listen, [SocketAddr::from(([0, 0, 0, 0], 443))]);
    assert_eq!(named.address.as_deref(), Some("https://one"));
    assert_eq!(named.addresses, [Some("https://one".into()), Some("https://two".into()), None]);
}

#[test]
fn web_guests_are_allowed_by_default_only_on_loopback() {
    let guests = |line: &str| {
        let text = text().replace("# trusted_proxies = []", line);
        parse(Path::new("/etc/chatty/server.toml"), &text).unwrap().web.guests
    };
    let behind_a_proxy = "address = \"https://one\"";
    let explicit = format!("{behind_a_proxy}\nguests = \"yes\"");
    assert_eq!(["", &explicit].map(guests), [GuestPolicy::Allowed; 2]);
    let out = ["listen = \"0.0.0.0:443\"", behind_a_proxy, "trusted_proxies = [\"127.0.0.1\"]"];
    assert_eq!(out.map(guests), [GuestPolicy::Refused; 3]);
}

#[test]
fn https_keys_are_read_and_checked() {
    let with = |keys: &str| text().replace("# trusted_proxies = []", keys);
    let https = |keys| parse(Path::new("/etc/chatty/server.toml"), &with(keys)).unwrap().web.https;
    assert_eq!([https(""), https("https = 'private'")], [None, Some(Https::Private)]);
    let own = Acme {
        directory: "https://ca.example/dir".to_owned(),
        authority: Some("/etc/chatty/root.pem".into()),
        email: Some("ann@example.org".to_owned()),
    };
    let keys = "https = 'acme'\nacme_directory = 'https://ca.example/dir'\n\
                acme_authority = 'root.pem'\nacme_email = 'ann@example.org'";
    assert_eq!(https(keys), Some(Https::Acme(own)));
    for (keys, expected) in [
        ("https = 'yes'", "use \"acme\" or \"private\""),
        ("https = 'acme'\ncertificate = 'a'\nkey = 'b'", "conflicts with certificate"),
        ("https = 'private'\nlisten = []", "needs a listener"),
        ("https = 'private'\nacme_email = 'a@b'", "no effect without https = \"acme\""),
        ("https = 'acme'\nacme_directory = 'http://ca.example'", "not an HTTPS URL"),
        ("https = 'acme'\nacme_directory = 'https://c a'", "not an HTTPS URL"),
        ("https = 'acme'\nacme_email = 'ann'", "not an email address"),
    ] {
        let error = error(&with(keys));
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn crlf_line_endings_are_accepted() {
    let parse = |text: &str| parse(Path::new("f"), text).unwrap();
    assert_eq!(parse(&text().replace('\n', "\r\n")), parse(&text()));
}

#[test]
fn file_limits_are_sizes_or_numbers_of_bytes() {
    let keys = "file_size = 0\naccount_files_size = '1.5 GB'\ncluster_files_size = '2 TiB'";
    let text = text().replace("# sessions = 20000", keys);
    let Limits { file_bytes, account_file_bytes, cluster_file_bytes, .. } =
        parse(Path::new("f"), &text).unwrap().limits;
    assert_eq!([file_bytes, account_file_bytes, cluster_file_bytes], [0, 1_500_000_000, 2 << 40]);
}
