//! Programs that were written for Slack, over TLS, on a network without a route out.

use chatty_tests::Browser;

use super::https::{result, run};
use super::*;

/// The home computer uses the third server, and `at_first` runs a program that uses the first.
const CLUSTER: &str = r#"
echo '10.0.0.3 chat.lan' >hosts
echo '10.0.0.1 chat.lan' >first-hosts
# This shell has a mount namespace of its own.
mount --bind hosts /etc/hosts
on 1 chatty-server new 10.0.0.1 --public chat.lan --guests "$guests" >links
for i in 2 3; do on $i chatty-server join <links; done
curl -sf --noproxy '*' http://10.0.0.1:443/chatty.crt | openssl x509 -inform der -out root.pem
for i in 1 2 3; do eventually serial $i chat.lan; done
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export SSL_CERT_FILE=$PWD/root.pem NODE_EXTRA_CA_CERTS=$PWD/root.pem
at_first() { exec ip netns exec 10.0.0.1 sh -c 'mount --bind first-hosts /etc/hosts && exec "$@"' - "$@"; }
"#;

const IN_BROWSER: &str = r#"
trust_root
ip route add unreachable 10.0.0.1
export -f at_first
PYTHONPATH=$repository/target/tools/bolt node "$repository/tests/browser/apps.js" \
  --link "$(grep -o 'https://chat.lan/#own/.*' links)" --bot "at_first $bot" --width "$width" --seconds "$seconds" \
  --cut 'for i in 2 3; do ip -n 10.0.0.1 route add blackhole 10.0.0.$i; ip -n 10.0.0.$i route add blackhole 10.0.0.1; done' \
  --heal 'for i in 2 3; do ip -n 10.0.0.1 route del 10.0.0.$i; ip -n 10.0.0.$i route del 10.0.0.1; done'
"#;

const APP: &str = r#"
ann() { target/release/chatty --cluster "$cluster" --nick ann "$@"; }
cluster="chatty://10.0.0.3:7400/#$(grep -om1 '#[0-9a-f]\{64\}' links | tr -d '#')"
ann own "$(grep -o 'https://chat.lan/#own/.*' links)"
ann join ops
ann app create bot >bot.env
ann app add bot ops
set -a && source bot.env && set +a
has_arrived() { [[ $(ann history ops) == *"$1"* ]]; }
"#;

const OTHER_PROGRAMS: &str = r#"
printf %s "$SLACK_BOT_TOKEN" >token
sed -i "s|chat.example.org|chat.lan|; s|^route:|&\n  group_wait: 0s|" alertmanager.yml
"$repository/tests/alertmanager.sh" --config.file=alertmanager.yml --storage.path=alerts --web.listen-address=127.0.0.1:9093 &
eventually curl -sf --json '[{"labels":{"alertname":"DiskFull"}}]' http://127.0.0.1:9093/api/v2/alerts
eventually has_arrived DiskFull

mkdir data preload
ann app preload python >preload/sitecustomize.py
PYTHONPATH=preload:$repository/target/tools/errbot python3 -m errbot.cli &
is_connected() { ann app list --json | grep -q '"state":"connected"'; }
eventually is_connected
answers() { ann send ops '!echo loud and' && [[ $(ann history ops --json) == *'"text":"loud and"'* ]]; }
eventually answers
echo '=== result'
ann app list --json
"#;

fn variables(guests: &str) -> String {
    format!("repository='{}' guests={guests}", repository().display())
}

/// The output has the time from a click to the bot's update.
fn in_browser(bot: &str, options: &str) {
    if Browser::is_available() {
        println!(
            "{}",
            run(&[&variables("no"), &format!(r#"bot="{bot}" {options}"#), CLUSTER, IN_BROWSER])
        );
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn bolt_for_python_and_a_short_partition() {
        in_browser("python3 $repository/tests/apps/bot.py", "width=1366 seconds=5");
    }

    #[test]
    #[ignore = "long"]
    fn bolt_for_javascript_and_a_long_partition() {
        in_browser("node $repository/tests/apps/bot.js", "width=320 seconds=130");
    }

    #[test]
    #[ignore = "long"]
    fn alertmanager_and_errbot_work_as_documented() {
        let page = fs::read_to_string(repository().join("docs/integrate/apps.md")).unwrap();
        let write = |block: &CodeBlock| {
            Some(format!(
                "cat >{} <<'END_OF_FILE'\n{}END_OF_FILE\n",
                block.attribute("file")?,
                block.code
            ))
        };
        let files: String = code_blocks(&page).iter().filter_map(write).collect();
        let out = run(&[&variables("yes"), CLUSTER, APP, &files, OTHER_PROGRAMS]);
        let app = result(&out)[0];
        assert!(app.contains("connected") && !app.contains("refused"), "{app}");
    }
}
