//! Each kind of credential against each HTTP route, file tickets and IRC logins, which the simulator doesn't run.

use chatty_client::identity::IdentityFile;
use chatty_core::types::strings::hex;
use chatty_tests::{IrcClient, TestCluster, TestUser, http_request};
use serde_json::Value;

use super::support::Api;
use crate::frontends::file_urls::support::{File, Http, User};

const PASSWORD: &str = "correct-horse";

fn field(objects: &[Value], key: &str) -> String {
    objects[0][key].as_str().unwrap().to_owned()
}

/// The routes of the API that accept a bearer token.
fn routes_accepting(api: &Api<'_>, routes: &[String], token: &str) -> Vec<String> {
    let mut api = api.with("Content-Type: application/json");
    api.headers[0] = format!("Authorization: Bearer {token}");
    let is_accepted = |route: &&String| {
        let body: &[u8] = if route.starts_with("GET") { b"" } else { b"{}" };
        let status = api.start(route, body).read_head().unwrap().status;
        // Other refusals, such as of the empty body, come after the token's check.
        status != 401 && status != 403
    };
    routes.iter().filter(is_accepted).cloned().collect()
}

fn logs_in_on_irc(cluster: &TestCluster, password: &str) -> bool {
    let mut client = IrcClient::connect(cluster.irc_address("s1"));
    client.send(&format!("PASS :bob:{password}\r\nNICK bob\r\nUSER u 0 * :u"));
    let is_result = |command: &str| matches!(command, "001" | "464" | "465" | "ERROR");
    client.read_until("the result", |line| is_result(&line.command)).pop().unwrap().command == "001"
}

#[test]
fn each_credential_opens_only_its_own_listener_and_none_while_its_account_is_suspended() {
    let cluster = TestCluster::up_with_irc(1);
    let owner = cluster.owner("ann");
    let bob = User::in_room(&cluster, "bob", "ops");
    let (message, file_path) = bob.upload("ops", &File::new("plan.txt", "the plan"));
    let password_file = cluster.folder().join("password");
    std::fs::write(&password_file, PASSWORD).unwrap();
    bob.ok(&["register", "--password-file", password_file.to_str().unwrap()]);
    let http = Http::to(&cluster, "s1");
    assert_ne!(http.get(&file_path, &[]).status, 200, "the guest's ticket ends with the guest");
    let file_path = bob.path_of(message);
    let created = bob.ok(&["webhook", "create", "ops", "--name", "alerts"]);
    let webhook = created[0]["urls"][0].as_str().unwrap();
    let identity = IdentityFile::new(cluster.folder().join("bob-desk.account")).load().unwrap();
    let last_part = |path: &str| path.rsplit('/').next().unwrap().to_owned();
    let credentials = [
        ("password", PASSWORD.to_owned(), "IRC"),
        ("app password", field(&bob.ok(&["app-password", "irssi"]), "password"), "IRC"),
        ("session token", hex::encode(&identity.unwrap().token()), ""),
        ("API token", field(&bob.ok(&["token", "create", "bot"]), "token"), "API"),
        ("file ticket", last_part(&file_path), "file"),
        ("webhook", last_part(webhook), "webhook"),
    ];

    let api = Api::of(&cluster, &owner);
    let routes = routes(&api, &owner);
    let opened_by = |secret: &str| {
        let accepting = routes_accepting(&api, &routes, secret);
        assert!(accepting.is_empty() || accepting == routes, "only {accepting:?}");
        let hook = format!("{}/{secret}", webhook.rsplit_once('/').unwrap().0);
        let results = [
            ("API", !accepting.is_empty()),
            ("file", http.get(&format!("/files/{secret}"), &[]).status == 200),
            ("webhook", http_request("POST", &hook, &[], br#"{"text":"up"}"#).status == 200),
            ("IRC", logs_in_on_irc(&cluster, secret)),
        ];
        results
            .into_iter()
            .filter(|(_, is_open)| *is_open)
            .map(|(name, _)| name)
            .collect::<String>()
    };
    for (name, secret, expected) in &credentials {
        assert_eq!(opened_by(secret), *expected, "{name}");
    }
    owner.ok(&["suspend", "bob"]);
    for (name, secret, _) in credentials.iter().filter(|(.., opens)| !opens.is_empty()) {
        assert_eq!(opened_by(secret), "", "{name} of a suspended user");
    }
}

/// Every route that the API describes, as a method and a path. They name a message that doesn't exist.
fn routes(api: &Api<'_>, user: &TestUser) -> Vec<String> {
    let mid = user.send("lobby", "elsewhere")["mid"].as_str().unwrap().to_owned();
    let description = api.ok("GET /openapi.json");
    let mut routes = Vec::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        let path = [("{room}", "nowhere"), ("{mid}", &mid), ("{emoji}", "tada"), ("{user}", "ann")]
            .iter()
            .fold(path.clone(), |path, (name, value)| path.replace(name, value));
        let methods = methods.as_object().unwrap().keys().filter(|key| *key != "parameters");
        routes.extend(methods.map(|method| format!("{} {path}", method.to_uppercase())));
    }
    assert!(routes.len() > 20, "{routes:?}");
    routes
}
