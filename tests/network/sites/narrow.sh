# shellcheck shell=bash disable=SC2154,SC2034
# A browser with the cached app, a script and a server without a site, each behind a narrow link.
main_site 2
echo 'a long enough password' >"$work/10.0.0.1/tmp/password"
as ann 1 register --password-file /tmp/password
on 1 chatty-server config set guests no
for n in 3 4 9; do behind_nat $n; done
# Nobody can dial this server, so it joins, but fails the probe of its UDP port.
on 3 chatty-server join <links 2>join.log || grep -q 'get no answer from s3' join.log
urls[3]="chatty://192.168.3.2:7400/#${urls[1]##*#}"
for n in 3 4; do cp -r "$work/10.0.0.1/root" "$work/10.0.0.$n/"; done
curl -sf --noproxy '*' http://10.0.0.1:443/chatty.crt | openssl x509 -inform der >root.pem
trust_root

after_browser_starts() {
  does '["open","ann","https://10.0.0.1/"]'
  does '["runs",0,"navigator.serviceWorker.ready.then(() => null)"]'
  for n in 3 4 9; do link $n narrow; done
  on 3 systemctl restart chatty
  local began=$SECONDS
  does '["reloads",0]'
  does '["fills",0,"Nickname","ann"]'
  does '["fills",0,"Password","a long enough password"]'
  does '["clicks",0,"Log in"]'
  shows '▏'
  echo "logged in after $((SECONDS - began)) s"
  says 'From the browser.'
  shows 'ann From the browser.\n'
  as ann 4 send lobby 'From a script.'
  shows 'From a script.\n'
  as ann 3 --server 192.168.3.2:7400 send lobby 'From the far server.' --level stored
  shows 'From the far server.\n'
  echo '=== result'
  as ann 1 history lobby --json | jq -r '.text // empty'
}
