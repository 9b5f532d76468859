//! What stays the same at a public name: after a restore, and after the name has changed.

use chatty_tests::Browser;

use super::https::{PEBBLE, result, run};
use super::page::BROWSER;

/// Sets up three servers with `$options`, a bot with a token and a webhook, and trust in their certificate.
const CLUSTER: &str = r#"
for name in chat talk; do resolve $name.example.org '"10.0.0.1"'; done
for i in 1 2 3; do on $i 'echo 10.0.0.1 talk.example.org >/etc/hosts'; done
on 1 chatty-server new 10.0.0.1 --public chat.example.org --guests yes "$options" >links
for i in 2 3; do on $i chatty-server join <links; done
download_root() { [[ -n $options ]] || curl -sf --noproxy '*' http://10.0.0.1:443/chatty.crt | openssl x509 -inform der -out root.pem; }
download_root
for i in 1 2 3; do eventually serial $i chat.example.org; done
trust_root
url="chatty://10.0.0.1:7400/#$(grep -om1 '#[0-9a-f]\{64\}' links | tr -d '#')"
chatty() { target/release/chatty --cluster "$url" "$@"; }
chatty --nick bot join lobby
hook=$(chatty --nick bot webhook create lobby --name alerts)
token=$(chatty --nick bot token create script)
post() { curl -sSf --noproxy '*' --cacert root.pem --json "{\"text\":\"$1\"}" "${@:2}"; }
"#;

const TAB: &str = r#"
does '["open","ann","https://chat.example.org/"]'
does '["fills",0,"Your name","ann"]'
does '["presses",0,"Enter"]'
is_at ''
send() { does "[\"fills\",0,\"Message to lobby\",\"$1\"]" && does '["presses",0,"Enter"]'; }
send before
shows 'ann before\n'
"#;

const RESTORE: &str = r#"
on 2 chatty-server config set guests no
on 1 chatty-server backup --with-keys --out - >backup
chatty --nick bot send lobby lost
shows 'bot lost\n'
for i in 1 2 3; do on $i 'kill -KILL $(</run/chatty.pid); systemctl stop chatty; rm -r /var/lib/chatty'; done
send meanwhile
on 1 chatty-server recover --from - <backup >links
for i in 2 3; do on $i chatty-server join <links; done
shows 'ann meanwhile\n'
post hook "$hook"
post token -H "Authorization: Bearer $token" https://chat.example.org/api/v1/rooms/lobby/messages
shows 'token\n'
on 1 systemctl stop chatty
send after
shows 'ann after\n'
echo '=== result'
chatty --nick bot history lobby --json | grep -o '"text":"[a-z]*' | cut -c9- | xargs
{ chatty --nick eve send lobby hello 2>&1 || true; } | grep -o 'guests are not allowed'
curl -sf --noproxy '*' --cacert root.pem https://10.0.0.3/cluster.json | grep -o '"guests":"no"'
"#;

const RENAME: &str = r#"
on 2 chatty-server config set public_name talk.example.org
has_new_name() { download_root && serial "$1" talk.example.org; }
for i in 1 2 3; do eventually has_new_name $i; done
on 1 'chatty-server stop && chatty-server start'
does '["reloads",0]'
send renamed
shows 'ann renamed\n'
post old "$hook"
post new "${hook/chat/talk}"
echo '=== result'
on 3 chatty-server owner 2>&1 | grep -o 'https://.*#own'
on 3 chatty-server config get previous_name
on 3 chatty-server config unset previous_name
is_dropped() { ! serial 1 chat.example.org >&2; }
eventually is_dropped
"#;

#[test]
fn tab_token_and_webhook_survive_the_loss_of_all_disks() {
    if !Browser::is_available() {
        return;
    }
    let out = run(&["lifetime=86400 options=", PEBBLE, CLUSTER, BROWSER, TAB, RESTORE]);
    assert_eq!(
        result(&out),
        ["before meanwhile hook token after", "guests are not allowed", r#""guests":"no""#]
    );
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn previous_name_works_until_it_is_dropped() {
        if !Browser::is_available() {
            return;
        }
        for options in ["options=$acme", "options="] {
            let out = run(&["lifetime=86400", PEBBLE, options, CLUSTER, BROWSER, TAB, RENAME]);
            assert_eq!(
                result(&out),
                ["https://talk.example.org/#own", "chat.example.org", "previous_name is unset."]
            );
        }
    }
}
