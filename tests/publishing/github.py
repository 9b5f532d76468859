"""The part of GitHub's API that `gh release create` uses, on port 80 of loopback.

usage: python3 github.py FOLDER TAG

It stores the uploaded files in FOLDER, and writes the release to FOLDER/release.json once it is published.
"""

import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

FOLDER = Path(sys.argv[1])
TAG = sys.argv[2]
URL = "http://api.github.localhost/releases/1"
release = {"id": 1, "url": URL, "html_url": URL, "upload_url": URL + "/assets{?name,label}"}


class Handler(BaseHTTPRequestHandler):
    def respond(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def body(self):
        return self.rfile.read(int(self.headers["Content-Length"]))

    def do_HEAD(self):
        self.send_error(404)

    def do_POST(self):
        url = urlsplit(self.path)
        body = self.body()
        if url.path == "/graphql":
            is_known = json.loads(body)["variables"]["tagName"] == f"refs/tags/{TAG}"
            self.respond(200, {"data": {"repository": {"ref": {"id": "tag"} if is_known else None}}})
        elif url.path.endswith("/assets"):
            (FOLDER / parse_qs(url.query)["name"][0]).write_bytes(body)
            self.respond(201, {})
        else:
            release.update(json.loads(body), path=url.path)
            self.respond(201, release)

    def do_PATCH(self):
        release.update(json.loads(self.body()))
        (FOLDER / "release.json").write_text(json.dumps(release))
        self.respond(200, release)


ThreadingHTTPServer(("127.0.0.1", 80), Handler).serve_forever()
