#!/usr/bin/env bash
# Runs SeaweedFS as an S3 server on port 8333, with the example credentials of docs/operate/backups.md.
#
# usage: tests/s3.sh ADDRESS FOLDER
set -euo pipefail
mkdir "$2"
cd "$2"
cat >s3.json <<TEXT
{"identities": [{"name": "chatty", "credentials": [{"accessKey": "your-key-id", "secretKey": "your-secret-key"}],
  "actions": ["Admin", "Read", "Write", "List"]}]}
TEXT
exec setpriv --pdeathsig KILL weed server -dir . -ip "$1" -master.telemetry=false -master.volumeSizeLimitMB 64 -volume.max 30 \
  -filer.localSocket filer.socket -s3 -s3.config s3.json -s3.localSocket s3.socket -s3.port.iceberg 0 &>log
