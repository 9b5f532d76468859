# One chatty server on this machine. Put its variables in the file .env beside this one: see docs/operate/containers.md.

services:
  chatty:
    image: localhost/chatty
    pull_policy: never
    env_file: .env
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    sysctls: [net.ipv4.ip_unprivileged_port_start=443]
    ports:
      - "7400:7400/udp"
      # Behind a reverse proxy, replace this with "127.0.0.1:7400:7400".
      - "443:443"
    volumes:
      - data:/var/lib/chatty
      # A folder on the host, so that `down -v` doesn't delete the backups.
      - ./backups:/backups

volumes:
  data:

networks:
  default:
    # Otherwise Docker gives all IPv6 visitors one address, and a ban of one would hit them all.
    enable_ipv6: true
