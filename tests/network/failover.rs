//! Browsers at one public name, which a DNS server resolves to all servers, while their server fails.

use chatty_tests::Browser;

use super::https::{PEBBLE, result, run};
use super::page::BROWSER;

const NAMES: &str = r#"
for i in 1 2 3; do
  printf '10.0.0.%s s%s.example.org\n' 1 1 2 2 3 3 | on $i 'cat >/etc/hosts'
  resolve s$i.example.org "\"10.0.0.$i\""
done
resolve chat.example.org '"10.0.0.1"'
"#;

const ACME: &str = r#"
on 1 chatty-server new s1.example.org --public chat.example.org --guests yes "$acme" >links
for i in 2 3; do on $i chatty-server join --address s$i.example.org <links; done
for i in 1 2 3; do eventually serial $i chat.example.org && eventually serial $i s$i.example.org; done
"#;

/// One server has a name, and the others have only their addresses.
const PRIVATE: &str = r#"
on 1 chatty-server new s1.example.org --public chat.example.org --guests yes >links
curl -sf --noproxy '*' http://10.0.0.1:443/chatty.crt | openssl x509 -inform der -out root.pem
for i in 2 3; do on $i chatty-server join <links; done
eventually serial 1 s1.example.org
"#;

/// Each machine has nginx, configured as in the manual, for both of its names.
const PROXY: &str = r#"
request='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2'
$request -subj /CN=root -keyout root.key -out root.pem
$request -subj /CN=chat -CA root.pem -CAkey root.key -addext 'subjectAltName=DNS:*.example.org' \
  -addext basicConstraints=CA:FALSE -keyout proxy.key -out proxy.pem
sed -n '/^```.*file=nginx.conf/,/^```$/{/^```/!p}' "${driver%/*}/../../docs/operate/web-hosting.md" >nginx.conf
echo 'user root; events {} http { access_log off; server { listen 443 ssl; ssl_certificate proxy.pem;
  ssl_certificate_key proxy.key; include nginx.conf; } }' >whole.conf
for i in 1 2 3; do ip netns exec 10.0.0.$i nginx -c "$PWD/whole.conf" -e "$PWD/nginx.log" -g "pid $PWD/nginx$i.pid;"; done
on 1 chatty-server new s1.example.org --public chat.example.org --guests yes --proxy 127.0.0.1 >links
for i in 2 3; do on $i chatty-server join --address s$i.example.org --proxy 127.0.0.1 <links; done
"#;

const TRUST: &str = r#"
resolve chat.example.org '"10.0.0.1","10.0.0.2","10.0.0.3"'
trust_root
[[ $name != firefox ]] || export CHATTY_FIREFOX_PROFILE=$HOME/.pki/nssdb
"#;

/// Prints the milliseconds from each fault until the page is at another server.
const FAULTS: &str = r#"
url=$(on 1 chatty-server url)
chatty() { target/release/chatty --cluster "$url" --nick bob "$@"; }
does '["open","ann","https://chat.example.org/"]'
does '["fills",0,"Your name","ann"]'
does '["presses",0,"Enter"]'
shows '▏'
is_at ''
has_moved() { is_at '' && [[ $answer =~ s([123]) && ${BASH_REMATCH[1]} != "$mine" ]]; }
signal() { on "$mine" "kill -$1 \$(</run/chatty.pid)"; }
echo '=== result'
for fault in frozen dropped killed; do
  # Each round starts at the public name.
  does '["reloads",0]'
  mine=0
  eventually has_moved
  mine=${BASH_REMATCH[1]}
  does "[\"fills\",0,\"Message to lobby\",\"$fault\"]"
  case $fault in frozen) signal STOP ;; dropped) cable out "10.0.0.$mine" ;; killed) signal KILL ;; esac
  from=${EPOCHREALTIME/./}
  does '["presses",0,"Enter"]'
  eventually has_moved
  echo "$fault $(since "$from")"
  chatty --server "10.0.0.$((mine % 3 + 1)):7400" send lobby "seen $fault" >&2
  shows "seen $fault"
  case $fault in frozen) signal CONT ;; dropped) cable in "10.0.0.$mine" ;; killed) on "$mine" systemctl restart chatty ;; esac
  eventually chatty status --strict >&2
done
answers '["runs",0,"location.origin"]' https://chat.example.org
has_all_once() { [[ $(chatty history lobby | grep -o 'ann: .*' | xargs) == 'ann: frozen ann: dropped ann: killed' ]]; }
eventually has_all_once
"#;

/// Returns the longest failover, in milliseconds.
fn fail_over(browser: &str, setup: &str) -> u32 {
    let out = run(&[
        &format!("lifetime=86400 name={browser}"),
        PEBBLE,
        NAMES,
        setup,
        TRUST,
        BROWSER,
        FAULTS,
    ]);
    println!("{browser}: {:?}", result(&out));
    let times: Vec<_> =
        result(&out).iter().filter_map(|line| line.split_once(' ')?.1.parse().ok()).collect();
    assert_eq!(times.len(), 3, "{out}");
    times.into_iter().max().unwrap_or_default()
}

#[test]
fn browser_at_the_public_name_leaves_a_frozen_silent_or_killed_server() {
    if Browser::is_available() {
        fail_over("chromium", ACME);
    }
}

mod long {
    mod timing {
        use super::super::*;

        #[test]
        #[ignore = "long"]
        fn chromium_fails_over_within_3_seconds() {
            assert_eq!(
                [ACME, PRIVATE, PROXY].map(|setup| fail_over("chromium", setup) <= 3000),
                [true; 3]
            );
        }

        #[test]
        #[ignore = "long"]
        fn firefox_fails_over_within_3_seconds() {
            assert_eq!(
                [ACME, PRIVATE, PROXY].map(|setup| fail_over("firefox", setup) <= 3000),
                [true; 3]
            );
        }
    }
}
