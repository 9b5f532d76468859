"""An SMTP server on loopback for tests. It needs aiosmtpd and the `openssl` command.

    PYTHONPATH=target/tools/aiosmtpd python3 tests/email/server.py FOLDER [starttls|tls|none]

It writes `FOLDER/ca.pem` and `FOLDER/password`, prints its port, and runs until its standard input closes. Each email
becomes `FOLDER/N.eml`, from 1, and then `FOLDER/N.json` with `to`, `headers`, `subject`, `text` and `html`, decoded.

    chatty-server email setup --host localhost:PORT --from chat@example.org \\
        --user chatty --password-file FOLDER/password --ca-file FOLDER/ca.pem

With `none`, it has neither TLS nor a login. It refuses recipients that start with `refused` or `remote`. While `FOLDER/stall`
exists, it stores emails but doesn't confirm them. While `FOLDER/quota` exists, it refuses all emails, and adds a line to that file.
Each login adds a line to `FOLDER/logins`. With `tls`, its certificate is the self-signed `ca.pem` itself.
"""

import asyncio
import email.policy
import itertools
import json
import logging
import ssl
import subprocess
import sys
from pathlib import Path

from aiosmtpd.smtp import SMTP, AuthResult

USER, PASSWORD = b"chatty", b"smtp secret"
folder = Path(sys.argv[1])
security = sys.argv[2] if len(sys.argv) > 2 else "starttls"
numbers = itertools.count(1)


def tls_context():
    def certificate(name, options):
        new = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name}"
        command = f"{new} -keyout {name}.key -out {name}.pem {options}"
        subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)

    certificate("ca", "")
    extensions = "-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost,IP:127.0.0.1"
    certificate("smtp", f"-CA ca.pem -CAkey ca.key {extensions}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    name = "ca" if security == "tls" else "smtp"
    context.load_cert_chain(folder / f"{name}.pem", folder / f"{name}.key")
    return context


def count(name: str) -> None:
    with (folder / name).open("a") as file:
        file.write("\n")


def authenticate(server, session, envelope, mechanism, given):
    count("logins")
    return AuthResult(success=(given.login, given.password) == (USER, PASSWORD), handled=False)


class Handler:
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("remote"):
            return "554 5.7.1 Relay access denied"
        if address.startswith("refused"):
            return "550 5.1.1 No such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        if (folder / "quota").exists():
            count("quota")
            return "550 5.4.5 Daily user sending limit exceeded"
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        decoded = {
            "to": envelope.rcpt_tos,
            "headers": {name.lower(): str(value).strip() for name, value in message.items()},
            "subject": message["subject"],
            "text": message.get_body(("plain",)).get_content(),
            "html": message.get_body(("html",)).get_content(),
        }
        path = folder / f"{next(numbers)}.eml"
        path.write_bytes(envelope.content)
        path.with_suffix(".new").write_text(json.dumps(decoded))
        path.with_suffix(".new").rename(path.with_suffix(".json"))
        while (folder / "stall").exists():
            await asyncio.sleep(0.05)
        return "250 OK"


async def main():
    logging.disable()
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "password").write_bytes(PASSWORD + b"\n")
    context, loop = tls_context(), asyncio.get_running_loop()
    login = {"authenticator": authenticate, "auth_required": True}
    options = {
        "starttls": {**login, "tls_context": context, "require_starttls": True},
        "tls": {**login, "auth_require_tls": False},
        "none": {},
    }[security]
    server = await loop.create_server(
        lambda: SMTP(Handler(), hostname="localhost", **options),
        "127.0.0.1",
        0,
        ssl=context if security == "tls" else None,
    )
    print(server.sockets[0].getsockname()[1], flush=True)
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(main())
