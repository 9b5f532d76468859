// A push service on loopback that also plays the browser: it verifies each request's VAPID token and
// decrypts its body with an independent library.
//
// usage: node push-service.js FOLDER
//
// It writes its certificate to FOLDER/push.pem and prints JSON lines: first its port and the subscription's
// keys, then one for each request. The path's first segment chooses the response. It exits when its input ends.

import { execFileSync } from "node:child_process";
import { createECDH, createPublicKey, randomBytes, verify } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { buffer } from "node:stream/consumers";
import ece from "http_ece";

const [key, cert] = ["push.key", "push.pem"].map((name) => `${process.argv[2]}/${name}`);
const options =
  "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=push " +
  "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE";
execFileSync("openssl", [...options.split(" "), "-keyout", key, "-out", cert], { stdio: "pipe" });

const browserKey = createECDH("prime256v1");
const p256dh = browserKey.generateKeys();
const auth = randomBytes(16);
const print = (line) => console.log(JSON.stringify(line));

/** The claims and key of an `Authorization` header (RFC 8292). Throws unless its signature is valid. */
function readVapid(header) {
  const [, head, claims, signature, point] = /^vapid t=([\w-]+)\.([\w-]+)\.([\w-]+), k=([\w-]+)$/
    .exec(header)
    .map((part) => Buffer.from(part, "base64url"));
  const [x, y] = [point.subarray(1, 33), point.subarray(33)].map((half) => half.toString("base64url"));
  const key = createPublicKey({ format: "jwk", key: { kty: "EC", crv: "P-256", x, y } });
  const signed = Buffer.from(`${head.toString("base64url")}.${claims.toString("base64url")}`);
  if (
    JSON.parse(head).alg !== "ES256" ||
    !verify("sha256", signed, { key, dsaEncoding: "ieee-p1363" }, signature)
  ) {
    throw new Error("the VAPID signature is invalid");
  }
  return { ...JSON.parse(claims), key: [...point] };
}

/** The status for each kind of path, given whether it is the path's first request. `null` never responds. */
const STATUSES = {
  accept: () => 201,
  refuse: () => 403,
  gone: () => 410,
  redirect: () => 307,
  "refuse-once": (isFirst) => (isFirst ? 403 : 201),
  "throttle-once": (isFirst) => (isFirst ? 429 : 201),
  "stall-once": (isFirst) => (isFirst ? null : 201),
};
const seen = new Set();

const server = createServer(
  { key: readFileSync(key), cert: readFileSync(cert) },
  async (request, response) => {
    const { url: path, method, headers } = request;
    try {
      const body = await buffer(request);
      const vapid = readVapid(headers.authorization);
      const plaintext = ece.decrypt(body, { version: "aes128gcm", privateKey: browserKey, authSecret: auth });
      const status = STATUSES[path.split("/")[1]](!seen.has(path));
      seen.add(path);
      print({ path, method, headers, vapid, status, payload: JSON.parse(plaintext) });
      if (status) response.writeHead(status, { "retry-after": "1", location: "/accept/redirected" }).end();
    } catch (error) {
      print({ path, error: String(error) });
      response.writeHead(400).end();
    }
  },
);
server.listen(0, "127.0.0.1", () =>
  print({ port: server.address().port, p256dh: [...p256dh], auth: [...auth] }),
);
process.stdin.on("end", () => process.exit()).resume();
