# shellcheck shell=bash disable=SC2154,SC2034
# The home computer forwards requests like a reverse proxy, from outside the trusted network.
main_site 1 --proxy 172.16.0.0/12
forward() { curl -s --noproxy '*' -H 'X-Forwarded-For: 203.0.113.7' -w ' %{http_code}' http://10.0.0.1:7400/; }
on 1 chatty health >&2
echo '=== result'
forward | grep -o 'proxy at [0-9.]*\|[0-9]*$' | xargs
within 30 prints 'connects from 10.0.0.9' on 1 chatty health
on 1 grep -c "'proxy at 10.0.0.9 is not trusted'" /var/log/chatty
on 1 'sed -i s,172.16.0.0/12,10.0.0.9, /var/lib/chatty/server.toml && chatty-server restart' >&2
curl -sf --noproxy '*' -H 'Host: 10.0.0.1' -o /dev/null http://10.0.0.1:7400/
on 1 chatty health
