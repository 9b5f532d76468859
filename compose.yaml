# Three chatty servers on this machine, to try it. Run `docker compose up`, and open the link that s1 prints.
# For one server on each machine, use deploy/compose.yaml. See docs/operate/containers.md.

x-server: &server
  image: localhost/chatty
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-environment: &environment
  CHATTY_PEERS: s1,s2,s3
  CHATTY_SECRET_FILE: /secret/secret
  CHATTY_GENERATE_SECRET: "yes"
  # Published ports arrive in plain HTTP from the container network, as if through a proxy. Keep them on 127.0.0.1.
  CHATTY_PROXY: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16

services:
  s1:
    <<: *server
    build: { context: ., args: { PROFILE: dev } }
    environment:
      <<: *environment
      CHATTY_ADDRESS: s1
      CHATTY_CLIENT_ADDRESS: 127.0.0.1:7400
      CHATTY_WEB_ADDRESS: http://localhost:7400
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7400:7400/udp"]
    volumes: ["s1:/var/lib/chatty", "secret:/secret"]
  s2:
    <<: *server
    environment:
      <<: *environment
      CHATTY_ADDRESS: s2
      CHATTY_CLIENT_ADDRESS: 127.0.0.1:7401
      CHATTY_WEB_ADDRESS: http://localhost:7401
    ports: ["127.0.0.1:7401:7400", "127.0.0.1:7401:7400/udp"]
    volumes: ["s2:/var/lib/chatty", "secret:/secret"]
  s3:
    <<: *server
    environment:
      <<: *environment
      CHATTY_ADDRESS: s3
      CHATTY_CLIENT_ADDRESS: 127.0.0.1:7402
      CHATTY_WEB_ADDRESS: http://localhost:7402
    ports: ["127.0.0.1:7402:7400", "127.0.0.1:7402:7400/udp"]
    volumes: ["s3:/var/lib/chatty", "secret:/secret"]

volumes:
  s1:
  s2:
  s3:
  secret:
