// Scripts that run when a client registers, changes or deletes itself. The result are the attributes that the script
// has stored, by their names in the REST API: `{name: [value, …]}`.
//
// | member of the input | global                                                                    |
// |---------------------|---------------------------------------------------------------------------|
// | `operation`         | `operation`: `CREATE`, `UPDATE` or `DELETE`                               |
// | `softwareStatement` | `softwareStatement`: its verified claims                                  |
// | `clientIdentity`    | `clientIdentity`: `{name, universalId, attributes}`; null after deletion |

import { ArrayList } from "../java/collections.js";
import { toJava } from "../library.js";
import { common } from "./common.js";
import { valuesOf } from "./id_repository.js";

/** Names in AM's directory that differ from those of the REST API by more than a prefix and case. */
const DIRECTORY_NAMES = { oauth2clientcustomproperties: "customproperties", sunidentityserverdevicestatus: "status" };

const SETTERS = {
  setAccessTokenLifeTime: "accessTokenLifetime",
  setAuthorizationCodeLifeTime: "authorizationCodeLifetime",
  setClientName: "clientName",
  setClientType: "clientType",
  setClientUri: "clientUri",
  setContacts: "contacts",
  setDefaultScopes: "defaultScopes",
  setDisplayDescription: "descriptions",
  setDisplayName: "name",
  setGrantTypes: "grantTypes",
  setLogoUri: "logoUri",
  setPolicyUri: "policyUri",
  setRedirectURIs: "redirectionUris",
  setRefreshTokenLifeTime: "refreshTokenLifetime",
  setResponseTypes: "responseTypes",
  setScope: "scopes",
  setTokenEndpointAuthMethod: "tokenEndpointAuthMethod",
  setTosUri: "tosURI",
};

/** Returns values as texts, without the position that AM's directory writes before them: `[0]=read`. */
function texts(given) {
  const values = typeof given === "object" ? valuesOf(given ?? []) : [String(given)];
  return values.map((value) => value.replace(/^\[\d+\]=/, ""));
}

function scriptedClient({ name, universalId, attributes }, stored) {
  const changed = new Map();
  const nameOf = (given) => {
    const short = String(given).split(".").pop().toLowerCase();
    const wanted = DIRECTORY_NAMES[short] ?? short;
    return Object.keys(attributes).find((known) => known.toLowerCase() === wanted) ?? String(given);
  };
  const read = (given) => changed.get(nameOf(given)) ?? texts(attributes[nameOf(given)] ?? null);
  const write = (given, values) => {
    changed.set(nameOf(given), texts(values));
    return client;
  };
  const client = {
    getName: () => name,
    getUniversalId: () => universalId,
    isAIAgent: () => false,
    getAttributeValues: (given) => new ArrayList(read(given)),
    setAttribute: write,
    addAttribute: (given, value) => write(given, [...new Set([...read(given), ...texts(value)])]),
    store: () => changed.forEach((values, attribute) => stored.set(attribute, values)),
  };
  for (const [setter, attribute] of Object.entries(SETTERS)) client[setter] = (values) => write(attribute, values);
  return client;
}

export const registration = {
  nextGeneration: true,
  open(input, host) {
    const stored = new Map();
    const globals = {
      ...common(input, host, { nextGeneration: true }),
      operation: () => input.operation,
      softwareStatement: () => toJava(input.softwareStatement),
      clientIdentity: () => input.clientIdentity && scriptedClient(input.clientIdentity, stored),
    };
    return { globals, result: () => Object.fromEntries(stored) };
  },
};
