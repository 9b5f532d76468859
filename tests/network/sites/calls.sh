# shellcheck shell=bash disable=SC2154
# A call between the main site and a ship. The browsers at home reach the ship by a cable of its own.
main_site 2
add_site 3 ship
link 3 ocean
ip link add aboard type veth peer name crew netns 10.0.0.3
ip address add 192.168.33.1/24 dev aboard
ip -n 10.0.0.3 address add 192.168.33.2/24 dev crew
ip link set aboard up
ip -n 10.0.0.3 link set crew up
ip route add 192.168.3.2 via 192.168.33.2
curl -sf --noproxy '*' http://10.0.0.1:443/chatty.crt | openssl x509 -inform der >root.pem
trust_root
node "$repository/tests/browser/calls/deployed.js" site https://10.0.0.1/ https://192.168.3.2/ link3
echo '=== result'
on 3 chatty-server status --ready >/dev/null && echo ready
