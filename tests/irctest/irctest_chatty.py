"""The controller through which progval/irctest starts chatty. scripts/dev irctest runs it.

Environment:
  CHATTY_SERVER   the server program (required)
  CHATTY_SERVERS  how many linked servers each test gets; its clients use them in turn (default: 1)
  CHATTY_EXPECT   "1": a missing capability or behaviour that chatty promises fails instead of skipping
  CHATTY_LOG      a file to which the servers' output is appended
"""

import atexit
import itertools
import os
from pathlib import Path
import random
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.request

from irctest import patma
from irctest.basecontrollers import BaseServerController
from irctest.client_mock import ClientMock
from irctest.runner import NotImplementedByController
from irctest.specifications import Capabilities, OptionalBehaviors

LOOPBACK = "127.0.0.1"
TIMEOUT = 60
SERVERS = int(os.environ.get("CHATTY_SERVERS", "1"))
# Below the ports of the process tests and the kernel's ephemeral range.
PORTS = range(12000, 20000, 2 * SERVERS)
# The suite's tests expect this name.
SERVER_NAME = "My.Little.Server"
# Starting a server syncs many files, which is fastest in memory.
FOLDER = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def is_free(port):
    try:
        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            with socket.socket(socket.AF_INET, kind) as probe:
                probe.bind((LOOPBACK, port))
    except OSError:
        return False
    return True


class ChattyController(BaseServerController):
    """Server number N has the UDP and web port base + N, and the IRC port base + SERVERS + N."""

    software_name = "chatty"
    supported_sasl_mechanisms = {"PLAIN"}
    supports_sts = False
    sync_sleep_time = 0.0

    if os.environ.get("CHATTY_EXPECT") == "1":
        capabilities = frozenset(Capabilities) - {Capabilities.STS}
        optional_behaviors = frozenset(
            {
                OptionalBehaviors.BAN_EXCEPTION_MODE,
                OptionalBehaviors.CAP_REQ_MINUS,
                OptionalBehaviors.ELIST_M,
                OptionalBehaviors.ELIST_N,
                OptionalBehaviors.ELIST_U,
                OptionalBehaviors.INVITE_EXCEPTION_MODE,
                OptionalBehaviors.INVITE_LIST,
                OptionalBehaviors.INVITE_OVERRIDES_LIMIT,
                OptionalBehaviors.MULTI_JOIN,
                OptionalBehaviors.MULTI_KICK,
                OptionalBehaviors.MULTI_NAMES_COMMAND,
                OptionalBehaviors.MULTI_PRIVMSG,
                OptionalBehaviors.SASL_AFTER_REGISTRATION,
            }
        )
        isupport = {
            "BOT": patma.ANYSTR,
            "CASEMAPPING": "ascii",
            "MONITOR": patma.ANYSTR,
            "PREFIX": patma.StrRe(r"\(.*o.*v\)\S+"),
            "TARGMAX": patma.ANYSTR,
            "UTF8ONLY": None,
            "WHOX": None,
        }

    # The controller whose servers are running.
    current = None

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.servers = []
        self.directory = None
        candidates = random.sample(PORTS, len(PORTS))
        self.base = next(it for it in candidates if all(map(is_free, range(it, it + PORTS.step))))
        self.irc_ports = [self.base + SERVERS + n for n in range(SERVERS)]
        self.next_port = itertools.cycle(self.irc_ports)
        self.offered_ports = iter([self.irc_ports[0], self.base])

    def get_hostname_and_port(self):
        """The suite asks for the IRC address, and then perhaps for the WebSocket's."""
        return LOOPBACK, next(self.offered_ports)

    def run(self, hostname, port, *, password, ssl, run_services, faketime=None, **_websocket):
        if ssl:
            raise NotImplementedByController("TLS")
        if password is not None:
            raise NotImplementedByController("a server password")
        if self.test_config.account_registration_requires_email:
            raise NotImplementedByController("email addresses")
        stop_current()
        ChattyController.current = self
        self.hostname, self.port = hostname, port
        self.directory = Path(tempfile.mkdtemp(prefix="chatty-irctest-", dir=FOLDER))
        program = os.environ["CHATTY_SERVER"]
        cluster = self.directory / "cluster"
        options = ["--dir", cluster, "--servers", str(SERVERS), "--base-port", str(self.base)]
        subprocess.run([program, "init", *options], check=True, capture_output=True)
        with open(os.environ.get("CHATTY_LOG", os.devnull), "ab") as log:
            for number, irc_port in enumerate(self.irc_ports, 1):
                config = cluster / "servers" / f"s{number}" / "server.toml"
                # The suite's passwords are short, and a container's /dev/shm is small.
                limits = "\n[limits]\npassword_length = 1\ndisk_reserve_mib = 0\n"
                config.write_text(
                    config.read_text().replace("\n[limits]\n", limits)
                    + f'\n[irc]\nlisten = "{LOOPBACK}:{irc_port}"\nserver_name = "{SERVER_NAME}"\n'
                )
                command = [program, "run", "--config", config]
                self.servers.append(subprocess.Popen(command, stdout=log, stderr=log))
        self.proc = self.servers[0]
        self.wait_for_port()

    def is_ready(self, number):
        try:
            with HTTP.open(f"http://{LOOPBACK}:{self.base + number}/metrics", timeout=5) as response:
                lines = response.read().decode().splitlines()
        except OSError:
            return False
        true = [line for line in lines if line.endswith((" 1", " 1.0"))]
        links = sum(line.startswith("chatty_link_up") for line in true)
        return links == SERVERS - 1 and any('state="ready"' in line for line in true)

    def wait_for_port(self):
        deadline = time.monotonic() + TIMEOUT
        while not self.port_open:
            if any(server.poll() is not None for server in self.servers):
                raise RuntimeError("a server exited; set CHATTY_LOG to see why")
            if time.monotonic() > deadline:
                raise TimeoutError("the servers are not ready and linked")
            time.sleep(0.02)
            self.port_open = all(map(self.is_ready, range(SERVERS)))

    def wait_for_services(self):
        """Accounts are part of the server."""

    def kill(self):
        for server in self.servers:
            server.kill()
        for server in self.servers:
            server.wait()
        self.servers, self.proc = [], None
        if self.directory:
            shutil.rmtree(self.directory)
            self.directory = None

    def registerUser(self, case, username, password=None):
        address = (LOOPBACK, self.irc_ports[-1])
        with socket.create_connection(address, timeout=TIMEOUT) as connection:
            lines = [
                "CAP REQ :draft/account-registration",
                f"NICK {username}",
                "USER u 0 * :registration",
                "CAP END",
                f"REGISTER * * :{password}",
                "QUIT",
            ]
            connection.sendall("".join(line + "\r\n" for line in lines).encode())
            replies = connection.makefile(encoding="utf-8").read()
        if "REGISTER SUCCESS" not in replies:
            raise RuntimeError(f"could not register {username}: {replies}")


@atexit.register
def stop_current():
    """The suite does not tear down a test that fails or skips during its setup."""
    if ChattyController.current:
        ChattyController.current.kill()


def connect_to_next_server(client, hostname, _port, connect=ClientMock.connect):
    connect(client, hostname, next(ChattyController.current.next_port))


ClientMock.connect = connect_to_next_server


def get_irctest_controller_class():
    return ChattyController
