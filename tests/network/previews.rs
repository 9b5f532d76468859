//! Link previews, from nginx at an address that counts as public, on a network without a route out.

use super::https::{result, run};

/// Behind `/endless` and `/slow` is a program that never finishes its page.
const SITE: &str = r#"
ip address add 9.9.9.9/32 dev lo
ip -n 10.0.0.1 route add 9.9.9.9 via 10.0.0.9
mkdir www
page() { printf '<html><head>%s<title>%s</title></head><body>' "$2" "$3" >"www/$1"; }
page plain '<meta property="og:site_name" content="Site"><meta name="description" content="a &lt;b&gt; &amp; c">' Plain
page latin '' $'Gr\xfc\xdfe'
page sjis '<meta charset="Shift_JIS">' $'\x93\x8c\x8b\x9e'
page secret '' Secret
page late "<script>$(printf %700000s)</script>" Late
printf '<head></head><body>%200000s<title>Body</title>' >www/body
printf '<title>Zipped</title>%50000000s' | gzip >www/zipped
printf '<head><title>Huge</title>' >www/huge
truncate -s 2G www/huge
cat >endless.py <<'END_OF_FILE'
import http.server, time
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\n<head>")
        while self.path == "/slow": self.wfile.write(b" "); time.sleep(1)
        self.wfile.write(b"<title>Endless</title><script>")
        while True: self.wfile.write(b"x" * 65536)
http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Page).serve_forever()
END_OF_FILE
python3 endless.py 2>/dev/null &
cat >nginx.conf <<END_OF_FILE
user root; daemon off; pid $PWD/nginx.pid; error_log $PWD/nginx.log; events {}
http {
  access_log $PWD/access.log;
  server {
    listen 80; root $PWD/www; default_type text/html;
    location = /zipped { add_header Content-Encoding gzip; }
    location = /latin { charset iso-8859-1; }
    location = /moved { absolute_redirect off; return 302 /plain; }
    location = /loop { return 302 /loop; }
    location = /inside { return 302 http://10.0.0.9/secret; }
    location ~ /(endless|slow) { proxy_pass http://127.0.0.1:8080; proxy_buffering off; }
  }
}
END_OF_FILE
nginx -c "$PWD/nginx.conf" &
eventually curl -sf --noproxy '*' -o /dev/null http://9.9.9.9/plain
"#;

const CHAT: &str = r#"
on 1 chatty-server new 10.0.0.1 --guests yes >links
cluster="chatty://10.0.0.1:7400/#$(grep -om1 '#[0-9a-f]\{64\}' links | tr -d '#')"
as() { target/release/chatty --cluster "$cluster" --nick "$@"; }
token=$(as ann token create test --json | grep -o 'chatty_[A-Za-z0-9_-]*')
api() { curl -sfk --noproxy '*' -H "Authorization: Bearer $token" -X "$1" "https://10.0.0.1/api/v1/rooms/lobby/messages${2-}"; }
previews() { api GET | python3 -c 'import json, sys
for it in json.load(sys.stdin)["messages"]: print(it["text"].split("/")[-1], *list(it.get("preview", {}).values())[1:], sep=" | ")'; }
has() { previews | grep -q "^$1 |"; }
peak_kib() { for pid in $(ip netns pids 10.0.0.1); do cat "/proc/$pid/status"; done | awk '/^VmHWM/ { sum += $2 } END { print sum }'; }
send() { as "$1" send lobby "$2" --json | grep -o '"mid":"[^"]*' | cut -d'"' -f4; }

send ann http://9.9.9.9/off
on 1 chatty-server config set link_previews yes
first=$(send ann http://9.9.9.9/plain)
eventually has plain
before=$(peak_kib)
for page in slow huge endless latin sjis loop inside; do send bob "http://9.9.9.9/$page"; done
send ann http://10.0.0.9/secret
send ann '`http://9.9.9.9/code`'
moved=$(send ann http://9.9.9.9/moved)
for page in huge endless latin sjis moved; do eventually has $page; done
# After 10 seconds, the search indexer takes memory too.
grown=$(($(peak_kib) - before))
echo "the peak grew by $grown KiB"
# nginx logs a request when it ends.
slow_requests=$(grep -c /slow access.log || true)
for page in late body zipped; do send cid "http://9.9.9.9/$page" && eventually has $page; done
eventually grep -q /slow access.log
echo '=== result'
previews
echo "done before the slow page: $((slow_requests == 0))"
echo "under 20 MiB: $((grown < 20480))"
echo "loop: $(grep -c /loop access.log), forbidden: $(grep -c '/secret\|/off\|/code' access.log)"
api DELETE "/$first/preview" >/dev/null
as ann edit lobby "$moved" 'no link' >/dev/null
previews | grep 'plain\|no link'
"#;

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn pages_of_nginx_are_previewed_within_bounds() {
        let out = run(&[SITE, CHAT]);
        let expected = [
            "off",
            "plain | Site | Plain | a <b> & c",
            "slow",
            "huge | 9.9.9.9 | Huge |",
            "endless | 9.9.9.9 | Endless |",
            "latin | 9.9.9.9 | Grüße |",
            "sjis | 9.9.9.9 | 東京 |",
            "loop",
            "inside",
            "secret",
            "code`",
            "moved | Site | Plain | a <b> & c",
            "late | 9.9.9.9 | Late |",
            "body | 9.9.9.9 | Body |",
            "zipped | 9.9.9.9 | Zipped |",
            "done before the slow page: 1",
            "under 20 MiB: 1",
            "loop: 6, forbidden: 0",
            "plain",
            "no link",
        ];
        assert_eq!(result(&out), expected, "{out}");
    }
}
