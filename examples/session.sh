# shellcheck shell=bash disable=SC2034 # The pages of the manual use the variables.
# Signs in as the administrator of a test node, for the examples in the manual.
#
# Usage: . examples/session.sh REALM    in bash or zsh; creates the realm, or uses the top-level realm if it is /
#
# QUORATE_URL and QUORATE_ADMIN_PASSWORD select another node. The password is visible in the list of processes.

# The server, and the realm's REST root and issuer.
AM=${QUORATE_URL:-http://127.0.0.1:8080/am}
R=$AM/json/realms/root; O=$AM/oauth2/realms/root
# Headers that REST requests need.
V='X-Requested-With: curl'; J='Content-Type: application/json'

# login REST_ROOT USER PASSWORD: prints a session token
login() {
    curl -sS -X POST "$1/authenticate" -H "X-OpenAM-Username: $2" -H "X-OpenAM-Password: $3" -H "$J" -H "$V" \
        -H 'Accept-API-Version: resource=2.1' | jq -r '.tokenId // empty'
}

# admin METHOD URL [JSON]: sends a request as the administrator, and prints only errors
admin() { curl -sS -X "$1" "$2" -H "$A" -H "$V" -H "$J" -d "${3-}" | jq -r 'select(.code).message'; }

# The administrator's session, and its header.
TOKEN=$(login "$R" amAdmin "${QUORATE_ADMIN_PASSWORD:-changeit-please}")
A="iPlanetDirectoryPro: $TOKEN"
if [ -z "$TOKEN" ]; then
    echo "Cannot sign in at $AM. Start a node, or set QUORATE_URL and QUORATE_ADMIN_PASSWORD." >&2
    return 1
fi

if [ "${1:-/}" != / ]; then
    R=$R/realms/$1; O=$O/realms/$1
    admin POST "$AM/json/global-config/realms?_action=create" \
        "$(jq -n --arg name "$1" '{name: $name, active: true, parentPath: "/", aliases: []}')"
fi
