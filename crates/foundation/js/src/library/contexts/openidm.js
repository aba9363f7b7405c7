// `openidm`: reads, queries and patches the users of the realm as managed users. Every other call throws an error.

import { toJava, toJson } from "../java/convert.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";

const USERS = /^\/?managed\/\w*user(?:\/([^/]+))?\/?$/;

/** @type {Record<number, string>} Classes of exceptions by HTTP status. */
const EXCEPTIONS = {
  400: "BadRequestException",
  403: "ForbiddenException",
  404: "NotFoundException",
  412: "PreconditionFailedException",
  501: "NotSupportedException",
};

/**
 * @param {number} code
 * @param {string} message
 */
function reject(code, message) {
  return fail(`org.forgerock.json.resource.${EXCEPTIONS[code] ?? "ResourceException"}`, message);
}

/**
 * @param {string} method
 * @param {unknown} resource
 */
function missing(method, resource) {
  return reject(501, `openidm.${method} of ${resource} is not supported here: scripts read, query and patch users`);
}

/**
 * @param {string} method
 * @param {unknown} resource
 */
function idOf(method, resource) {
  return USERS.exec(String(resource))?.[1] ?? missing(method, resource);
}

export class Openidm extends JavaObject {
  static className = "org.forgerock.openam.scripting.idrepo.IdmIntegrationServiceScriptWrapper";

  #host;

  /** @param {{ ask(name: string, input: object): { value?: unknown, code?: number, message: string } }} host */
  constructor(host) {
    super();
    this.#host = host;
  }

  /** @param {object} request */
  #call(request) {
    const { value, code, message } = this.#host.ask("openidm", request);
    return code === undefined ? toJava(value) : reject(code, message);
  }

  /** @param {unknown} resource */
  read(resource) {
    return this.#call({ method: "read", id: idOf("read", resource) });
  }

  /**
   * @param {unknown} resource
   * @param {unknown} parameters
   */
  query(resource, parameters) {
    if (!USERS.test(String(resource))) return missing("query", resource);

    const pairs = Object.entries(toJson(parameters) ?? {}).map((pair) => pair.map(encodeURIComponent).join("="));
    return this.#call({ method: "query", parameters: pairs.join("&") });
  }

  /**
   * @param {unknown} resource
   * @param {unknown} revision
   * @param {unknown} operations
   */
  patch(resource, revision, operations) {
    return this.#call({
      method: "patch",
      realm: /^\/?managed\/(\w+)_user\//.exec(String(resource))?.[1] ?? null,
      id: idOf("patch", resource),
      revision: revision ? String(revision) : null,
      operations: toJson(operations),
    });
  }
}

for (const name of ["create", "update", "delete", "action"]) {
  Object.defineProperty(Openidm.prototype, name, { value: (/** @type {unknown} */ resource) => missing(name, resource) });
}
