#!/bin/bash
# Stands in for a platform that signs tokens, such as GitLab or Kubernetes, in the examples of the manual.
#
# Usage: mock-issuer.sh keys            prints the public key set
#        mock-issuer.sh token CLAIMS    prints a token with these JSON claims, which is valid for an hour
#
# The private key is the file mock-issuer.key in the working directory.
set -euo pipefail

base64url() { openssl base64 -A | tr '+/' '-_' | tr -d =; }

key=mock-issuer.key
[ -f $key ] || openssl genrsa -out $key 2048

case ${1-} in
keys)
    escapes=$(openssl rsa -in $key -noout -modulus | cut -d= -f2 | sed 's/../\\x&/g')
    modulus=$(printf %b "$escapes" | base64url)
    jq -nc --arg n "$modulus" '{keys: [{kty: "RSA", e: "AQAB", n: $n}]}'
    ;;
token)
    header=$(printf '{"alg":"RS256"}' | base64url)
    claims=$(jq -cj '.exp = (now + 3600 | floor)' <<< "${2:?give the claims as JSON}" | base64url)
    signature=$(printf %s "$header.$claims" | openssl dgst -sha256 -sign $key | base64url)
    echo "$header.$claims.$signature"
    ;;
*)
    echo "Usage: mock-issuer.sh keys | token CLAIMS" >&2
    exit 2
    ;;
esac
