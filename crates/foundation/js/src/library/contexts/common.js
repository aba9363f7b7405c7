// The globals that scripts of most contexts have. Each is made when a script first reads it.
//
// | member of the input | globals                                                                  |
// |---------------------|--------------------------------------------------------------------------|
// | `script`            | `scriptName`, `logger`: `{id, name, levels}`                             |
// | `realm`             | `realm`                                                                  |
// | `classes`           | `java`, `org`, `JavaImporter` …: `{allowed, forbidden}`, patterns of names |
// | `request`           | `requestProperties`, with `requestBody` if any                           |
// | `client`            | `clientProperties`                                                       |
// | `identity`          | `identity`                                                               |
// | `session`           | `session`                                                                |
//
// `request` and `client` are `true` if the node holds them back until it is asked.

import { HashMap, LinkedHashMap } from "../java/collections.js";
import { CaseInsensitiveMap } from "../java/maps.js";
import { JwtAssertion, JwtValidator } from "../jose/assertions.js";
import { globals as packages, httpClient, logger, nextClient, toJava, utils } from "../library.js";
import { Identity } from "./identity.js";
import { requireFrom } from "./library.js";
import { PolicyEvaluator } from "./policy_evaluator.js";
import { Session } from "./session.js";
import { Secrets, SystemEnv } from "./variables.js";

/** Java packages by configuration: they have no state, so runs share them. */
const configured = new Map();

/** Configurations that are remembered. */
const MOST_CONFIGURED = 64;

/** Returns the globals that lead to the classes which a configuration allows. */
function classesFor({ allowed, forbidden }) {
  const name = JSON.stringify([allowed, forbidden]);
  if (!configured.has(name)) {
    if (configured.size >= MOST_CONFIGURED) configured.clear();
    const matches = (patterns) => {
      const parts = patterns.map((pattern) => pattern.split("*").map((part) => part.replace(/[.$]/g, "\\$&")));
      const all = new RegExp(`^(?:${parts.map((part) => part.join(".*")).join("|")})$`);
      return (className) => patterns.length > 0 && all.test(className);
    };
    const [isAllowed, isForbidden] = [matches(allowed), matches(forbidden)];
    configured.set(name, packages((className) => isAllowed(className) && !isForbidden(className)));
  }
  return configured.get(name);
}

/** Makes a map of names to lists, as scripts get parameters and headers; it refuses changes. */
export function lists(Map, entries) {
  const map = new Map();
  for (const name of Object.keys(entries ?? {})) map.put(name, toJava(entries[name]));
  return HashMap.freeze(map);
}

function requestProperties({ uri, realm, params, headers }, body) {
  const map = new LinkedHashMap();
  map.put("requestUri", uri);
  map.put("realm", realm);
  map.put("requestParams", lists(LinkedHashMap, params));
  map.put("requestHeaders", lists(CaseInsensitiveMap, headers));
  if (body) map.put("requestBody", toJava(body));
  return HashMap.freeze(map);
}

/** Returns the globals of a script, a function for each. */
export function common(input, host, { nextGeneration = false } = {}) {
  const { script, realm, classes, request, client, identity, session } = input;
  const send = (request) => host.ask("http", request);
  const enabled = (level) => script.levels.includes(level);
  const sent = (name) => (input[name] === true ? host.ask("input", { name }) : input[name]);
  const fromClasses = (name) => classesFor(classes)[name];
  const globals = {
    logger: () => logger(host.log, { enabled, name: script.name }),
    httpClient: () => (nextGeneration ? nextClient(send) : httpClient(send)),
    scriptName: () => script.name,
    realm: () => realm,
    systemEnv: () => new SystemEnv(host),
    java: fromClasses,
    javax: fromClasses,
    org: fromClasses,
    com: fromClasses,
    Packages: fromClasses,
    JavaImporter: fromClasses,
    importPackage: fromClasses,
    importClass: fromClasses,
  };
  if (nextGeneration) {
    globals.utils = () => utils();
    globals.secrets = () => new Secrets(host);
    globals.require = () => requireFrom(host);
    globals.jwtAssertion = () => new JwtAssertion();
    globals.jwtValidator = () => new JwtValidator();
    globals.policy = () => new PolicyEvaluator(host);
    globals.cookieName = () => input.cookieName;
  }
  if (request) globals.requestProperties = () => requestProperties(sent("request"), input.requestBody);
  if (client) globals.clientProperties = () => HashMap.freeze(toJava(sent("client")));
  if (identity !== undefined) globals.identity = () => identity && new Identity(identity, host);
  if (session !== undefined) globals.session = () => session && new Session(session, host);
  return globals;
}
