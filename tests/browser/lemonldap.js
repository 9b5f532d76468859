// Runs Debian's LemonLDAP::NG on loopback, with its demonstration users. Their passwords are their names.
//
// usage: node lemonldap.js PORT FOLDER REDIRECT_ADDRESS…
//
// It prints `{"issuer", "secret"}` for the client `chatty`, and exits when its input ends.

import { spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";

const PORTAL = "/usr/share/lemonldap-ng/portal";

const [port, folder, ...redirects] = process.argv.slice(2);
const issuer = `http://localhost:${port}`;
const secret = "lemon-s3cret";
const pem = (type) => ({ type, format: "pem" });
const keys = generateKeyPairSync("rsa", {
  modulusLength: 2048,
  publicKeyEncoding: pem("spki"),
  privateKeyEncoding: pem("pkcs1"),
});
const storage = { Directory: join(folder, "sessions"), LockDirectory: join(folder, "locks") };
for (const path of Object.values(storage)) mkdirSync(path, { recursive: true });

const settings = {
  cfgNum: 1,
  cfgDate: 1,
  portal: `${issuer}/`,
  domain: "localhost",
  authentication: "Demo",
  userDB: "Same",
  passwordDB: "Null",
  registerDB: "Null",
  demoExportedVars: { cn: "cn", mail: "mail", uid: "uid" },
  whatToTrace: "uid",
  locationRules: { localhost: { default: "accept" } },
  globalStorage: "Apache::Session::File",
  globalStorageOptions: storage,
  persistentStorage: "Apache::Session::File",
  persistentStorageOptions: storage,
  localSessionStorage: "",
  issuerDBOpenIDConnectActivation: 1,
  oidcServicePrivateKeySig: keys.privateKey,
  oidcServicePublicKeySig: keys.publicKey,
  oidcServiceKeyIdSig: "first",
  oidcRPMetaDataExportedVars: { chatty: { name: "cn", preferred_username: "uid", groups: "groups" } },
  oidcRPMetaDataOptions: {
    chatty: {
      oidcRPMetaDataOptionsClientID: "chatty",
      oidcRPMetaDataOptionsClientSecret: secret,
      oidcRPMetaDataOptionsRedirectUris: redirects.join(" "),
      oidcRPMetaDataOptionsIDTokenSignAlg: "RS256",
      oidcRPMetaDataOptionsBypassConsent: 1,
    },
  },
  oidcServiceIgnoreScopeForClaims: 1,
};
writeFileSync(join(folder, "lmConf-1.json"), JSON.stringify(settings));
const ini = join(folder, "lemonldap-ng.ini");
writeFileSync(
  ini,
  `[all]
logLevel = warn
logger = Lemonldap::NG::Common::Logger::Std
[configuration]
type = File
dirName = ${folder}
[portal]
staticPrefix = /static
templateDir = ${PORTAL}/templates
languages = en
`,
);

// It serves one connection at a time, so the browser's spare connections must time out quickly.
const files = `enable "Static", path => qr{^/static/}, root => "${PORTAL}/htdocs"`;
const options = ["--host", "127.0.0.1", "--port", port, "--timeout", "1", "-E", "deployment", "-e", files];
const server = spawn("plackup", [...options, `${PORTAL}/htdocs/index.psgi`], {
  env: { ...process.env, LLNG_DEFAULTCONFFILE: ini },
  stdio: ["ignore", "ignore", "inherit"],
});
server.on("exit", () => process.exit(1));
process.on("exit", () => server.kill());
const discovery = `http://127.0.0.1:${port}/.well-known/openid-configuration`;
let response;
while (!(response = await fetch(discovery).catch(() => null))) await setTimeout(100);
console.log(JSON.stringify({ issuer: (await response.json()).issuer, secret }));
await once(process.stdin.resume(), "end");
server.kill();
