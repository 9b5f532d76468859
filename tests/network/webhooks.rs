//! A real Alertmanager that reaches three servers through one name, as in `docs/integrate/webhooks.md`.

use super::https::MACHINES;
use super::*;

/// Sets up the cluster, and a webhook whose URL is in `url`.
const CLUSTER: &str = r#"
printf '10.0.0.%s chat.lan\n' 1 2 3 >hosts
# This shell has a mount namespace of its own.
mount --bind hosts /etc/hosts
on 1 chatty-server new 10.0.0.1 --public chat.lan --guests yes >links
for i in 2 3; do on $i chatty-server join <links; done
curl -sf --noproxy '*' http://10.0.0.1:443/chatty.crt | openssl x509 -inform der -out root.pem
cluster="chatty://10.0.0.3:7400/#$(grep -om1 '#[0-9a-f]\{64\}' links | tr -d '#')"
ann() { target/release/chatty --cluster "$cluster" --nick ann "$@"; }
ann join ops
url=$(ann webhook create ops --name alerts 2>notes)
for i in 1 2 3; do eventually serial $i chat.lan; done
"#;

/// Fires one alert after the first server has crashed, and one while its machine is unreachable.
const ALERTS: &str = r#"
sed -i "s|api_url: .*|api_url: $url\n        http_config: {tls_config: {ca_file: root.pem}}|; s|^route:|&\n  group_wait: 0s|" alertmanager.yml
"$alertmanager" --config.file=alertmanager.yml --storage.path=alerts --web.listen-address=127.0.0.1:9093 &
fire() {
  eventually curl -sf --noproxy '*' -H 'Content-Type: application/json' http://127.0.0.1:9093/api/v2/alerts \
    -d "[{\"labels\":{\"alertname\":\"$1\"},\"annotations\":{\"summary\":\"Look at $1.\"}}]"
  eventually has_arrived "$1"
}
has_arrived() { [[ $(ann history ops 2>/dev/null) == *"Look at $1."* ]]; }
on 1 'kill -KILL $(</run/chatty.pid)'
fire Crashed
cable out 10.0.0.1
# Reloading makes Alertmanager connect again.
curl -sf --noproxy '*' -X POST http://127.0.0.1:9093/-/reload
fire Unreachable
echo '=== result'
echo "${url%/*}, $(grep -c Warning notes || true) warnings"
ann history ops --json | grep -o 'FIRING:1. [A-Za-z]*'
curl -s --noproxy '*' -d '{"text":"unencrypted"}' "http://10.0.0.2:443/hooks/${url##*/}" | cut -d: -f1
"#;

#[test]
fn an_alert_arrives_through_one_name_although_the_first_server_is_dead() {
    let mut machines = Machines::new();
    machines.types(MACHINES);
    machines.types(CLUSTER);
    machines.types_block("docs/integrate/webhooks.md", "alertmanager.yml");
    let alertmanager = repository().join("tests/alertmanager.sh");
    machines.types(&format!("alertmanager='{}'", alertmanager.display()));
    machines.types(ALERTS);
    let out = machines.run();
    let result: Vec<&str> = under(&out, "result").lines().skip(1).collect();
    let expected = [
        "https://chat.lan/hooks, 0 warnings",
        "FIRING:1] Crashed",
        "FIRING:1] Unreachable",
        "https_required",
    ];
    assert_eq!(result, expected, "{out}");
}
