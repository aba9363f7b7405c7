#!/usr/bin/env bash
# Measures Quorate and its peers on this machine. docs/operations/performance.md describes the method.
#
#   bench/run.sh                              the main job, about twelve minutes
#   bench/run.sh --suites gateway,state       other suites; `gateway` needs oauth2-proxy on the PATH
#   bench/run.sh --quick                      a short run, to see that it works
#   bench/run.sh --help                       all suites and flags
#   bench/run.sh import BINARY                the import of users
#   bench/run.sh isolation BINARY             expiry, deletions and a million users, beside requests of another realm
#   bench/run.sh upgrade OLD NEW              the upgrade of a million users from release 0.4, measured in the same way
#   bench/run.sh regions BINARY               checks and revocations at 150 ms round trip, with and without leases
#   bench/run.sh scim BINARY                  provisioning, large groups and nested groups
#   bench/run.sh instructions BEFORE AFTER    instructions per request; needs valgrind
#   bench/run.sh engine                       the policy engine alone
#
# Debian packages that are missing are installed (as root; their services are not started). Results go to
# bench/target/results/ as JSON lines and Markdown.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)

case "${1-}" in
  import) PYTHONPATH=$here/.. exec python3 -m bench.import_users "${@:2}" ;;
  isolation) PYTHONPATH=$here/.. exec python3 -m bench.isolation "${@:2}" ;;
  upgrade) PYTHONPATH=$here/.. exec python3 -m bench.upgrade "${@:2}" ;;
  regions) PYTHONPATH=$here/.. exec python3 -m bench.regions "${@:2}" ;;
  scim) PYTHONPATH=$here/.. exec python3 -m bench.scim "${@:2}" ;;
  instructions) PYTHONPATH=$here/.. exec python3 -m bench.instructions "${@:2}" ;;
  engine) exec cargo bench --manifest-path "$here/policy/Cargo.toml" "${@:2}" ;;
esac

missing=()
command -v etcd >/dev/null || missing+=(etcd-server)
command -v etcdctl >/dev/null || missing+=(etcd-client)
command -v nginx >/dev/null || missing+=(nginx)
command -v redis-server >/dev/null || missing+=(redis-server)
# The gRPC client's code is generated when it is built, from descriptions that import Google's.
command -v protoc >/dev/null || missing+=(protobuf-compiler)
[ -e /usr/include/google/protobuf/descriptor.proto ] || missing+=(libprotobuf-dev)

if [ ${#missing[@]} -gt 0 ]; then
  install=(apt-get install -y -qq --no-install-recommends "${missing[@]}")
  if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null; then
    echo "run.sh: missing: ${missing[*]}; install them (Debian: ${install[*]})" >&2
    exit 1
  fi
  export DEBIAN_FRONTEND=noninteractive
  # A package that ships a service must not start it here: the bench starts its own, on loopback.
  policy=/usr/sbin/policy-rc.d
  if [ ! -e "$policy" ]; then
    trap 'rm -f "$policy"' EXIT
    printf '#!/bin/sh\nexit 101\n' > "$policy"
    chmod +x "$policy"
  fi
  apt-get update -qq >&2
  "${install[@]}" >&2
  [ "$(trap -p EXIT)" = "" ] || { rm -f "$policy"; trap - EXIT; }
fi

cargo build --release --locked --quiet --manifest-path "$here/Cargo.toml" --target-dir "$here/target"

# node-oidc-provider brings the runtime that it needs.
peer=$here/target/peer
if ! command -v npm >/dev/null; then
  echo "run.sh: no npm, so node-oidc-provider is not installed" >&2
elif [ ! -d "$peer/node_modules" ] || ! diff -q "$here/peer/server.mjs" "$peer/server.mjs" >/dev/null; then
  mkdir -p "$peer"
  cp "$here"/peer/* "$peer/"
  (cd "$peer" && npm install --no-audit --no-fund --loglevel=error >&2)
fi

# A path that the user names is relative to where the user is; the default is relative to the repository.
defaults=(--work "$here/target/work" --peer "$peer" --out "$here/target/results/$(date -u +%Y%m%dT%H%M%SZ)")
# Without --quorate, it measures the binary that a release ships.
if ! [[ " $* " =~ \ (--quorate[\ =]|--help\ |-h\ ) ]]; then
  quorate=$("$here/../deploy/build")
  defaults+=(--quorate "$quorate")
fi
exec "$here/target/release/quorate-bench" "${defaults[@]}" "$@"
