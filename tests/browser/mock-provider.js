// An OpenID provider on loopback that misbehaves on request. It has its own certificate, in FOLDER/provider.pem.
//
// usage: node mock-provider.js FOLDER
//
// It prints `{"issuer", "secret"}`. Each input line replaces its `quirks`. If the line has the `url` of a login, the
// response is the query with which the browser would come back. It exits when its input ends.

import { execFileSync } from "node:child_process";
import { createHash, createHmac, generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { parse, stringify } from "node:querystring";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";

const [key, cert] = ["provider.key", "provider.pem"].map((name) => `${process.argv[2]}/${name}`);
const options =
  "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=provider " +
  "-addext subjectAltName=IP:127.0.0.1";
execFileSync("openssl", [...options.split(" "), "-keyout", key, "-out", cert], { stdio: "pipe" });
const server = createServer({ key: readFileSync(key), cert: readFileSync(cert) }).listen(0, "127.0.0.1");
await once(server, "listening");

// The slash is Authentik's, and Authelia needs such a secret to be URL-encoded.
const issuer = `https://127.0.0.1:${server.address().port}/application/o/chat/`;
const secret = "s3cret+with:odd/characters%";
const keys = ["P-256", "P-256", "P-521"].map((namedCurve) => generateKeyPairSync("ec", { namedCurve }));
/** The authorization requests whose codes are unused. */
const logins = new Map();
let quirks = {};

function id_token(nonce) {
  const iat = Math.floor(Date.now() / 1000);
  return jwt({ iss: issuer, aud: "chatty", sub: "1", iat, exp: iat + 300, nonce, ...quirks.token });
}

function jwt(claims) {
  const { alg = "ES256", signing_key = 0 } = quirks;
  const key = { key: keys[signing_key].privateKey, dsaEncoding: "ieee-p1363" };
  const signed = [{ alg }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signatures = {
    ES256: sign("sha256", Buffer.from(signed), key),
    ES512: sign("sha512", Buffer.from(signed), key),
    HS256: createHmac("sha256", secret).update(signed).digest(),
    none: Buffer.alloc(0),
  };
  return `${signed}.${signatures[alg].toString("base64url")}`;
}

const ENDPOINTS = {
  ".well-known/openid-configuration": () => ({
    issuer,
    authorization_endpoint: `${issuer}authorize`,
    token_endpoint: `${issuer}token`,
    userinfo_endpoint: `${issuer}userinfo`,
    jwks_uri: `${issuer}keys`,
    scopes_supported: ["openid", "profile", "email", "groups"],
    response_types_supported: ["code"],
    subject_types_supported: ["public"],
    id_token_signing_alg_values_supported: ["ES256", "HS256", "none"],
    ...quirks.discovery,
  }),
  keys: () => quirks.keys ?? { keys: [keys[quirks.published_key ?? 0].publicKey.export({ format: "jwk" })] },
  "moved-keys": () => ({ location: "keys" }),
  authorize(_credentials, _body, { scope, redirect_uri }) {
    const is_refused = scope.split(" ").includes(quirks.refused_scope);
    return { location: `${redirect_uri}?error=${is_refused ? "invalid_scope" : "login_required"}` };
  },
  token(credentials, { code, code_verifier, redirect_uri, client_secret }) {
    if (quirks.checks_code_first && !logins.has(code)) return { error: "invalid_grant" };
    const is_known = quirks.secret_in_body
      ? client_secret === secret
      : Buffer.from(credentials, "base64").toString() === `chatty:${encodeURIComponent(secret)}`;
    if (!is_known || quirks.secret_expired) return { error: "invalid_client" };
    const login = logins.get(code);
    const challenge = createHash("sha256").update(code_verifier).digest("base64url");
    if (!logins.delete(code) || login.code_challenge !== challenge || login.redirect_uri !== redirect_uri)
      return { error: "invalid_grant" };
    const access_token = login.scope.replaceAll(" ", "-");
    return { token_type: "Bearer", access_token, id_token: quirks.raw_token ?? id_token(login.nonce) };
  },
  userinfo: (scopes) => ({
    sub: "1",
    ...quirks.userinfo,
    ...(!scopes.includes("groups") && { groups: undefined }),
  }),
};

server.on("request", async (request, response) => {
  const [name, query] = request.url.slice(new URL(issuer).pathname.length).split("?");
  const body = ENDPOINTS[name]?.(
    request.headers.authorization?.split(" ")[1] ?? "",
    parse(await text(request)),
    parse(query),
  );
  if (!body || name === quirks.failing) response.writeHead(body ? 502 : 404).end();
  else if (body.location) response.writeHead(302, body).end();
  else if (name === "userinfo" && quirks.signs_userinfo)
    response.writeHead(200, { "content-type": "application/jwt" }).end(jwt(body));
  else
    response
      .writeHead(body.error ? 400 : 200, { "content-type": "application/json" })
      .end(JSON.stringify(body));
});

console.log(JSON.stringify({ issuer, secret }));
for await (const line of createInterface({ input: process.stdin })) {
  quirks = JSON.parse(line);
  const [code, login] = [randomUUID(), parse(quirks.url?.split("?")[1])];
  logins.set(code, login);
  const is_refused = login.scope?.split(" ").includes(quirks.refused_scope);
  const error = is_refused ? "invalid_scope" : login.prompt === "none" && "login_required";
  const result = error ? { error } : { code };
  console.log(JSON.stringify(stringify({ state: login.state, ...result, ...quirks.response })));
}
process.exit();
