// `openidm`: there is no identity management server here. Its managed users are the users of the realm, which scripts
// can read; whatever else a script asks for is an error that says what is missing.
//
// | call                                                          | result                             |
// |---------------------------------------------------------------|------------------------------------|
// | `read("managed/alpha_user/ann")`                              | the user, or null                  |
// | `query("managed/alpha_user", {_queryFilter: 'userName eq …'})` | the user with that name or `_id`   |
// | `create`, `update`, `patch`, `delete`, `action`               | an error                           |

import { toJava } from "../java/convert.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";

const USERS = /^\/?managed\/\w*user(?:\/([^/]+))?$/;

/** A filter for one user: `userName eq "ann"`, with or without a slash in front of the name. */
const BY_NAME = /^\s*\/?(?:userName|_id)\s+eq\s+["']([^"']*)["']\s*$/;

/** Attributes whose name in IDM is another one. */
const NAMES = { inetUserStatus: "accountStatus", username: "userName" };

function missing(method, resource) {
  const text = `openidm.${method} of ${resource} is not supported here: only users of the realm can be read`;
  return fail("org.forgerock.json.resource.NotSupportedException", text);
}

export class Openidm extends JavaObject {
  static className = "org.forgerock.openam.scripting.idrepo.IdmIntegrationServiceScriptWrapper";

  #host;

  constructor(host) {
    super();
    this.#host = host;
  }

  #user(name) {
    const known = this.#host.ask("user", { name });
    if (known === null) return null;
    const user = { _id: known.id, userName: known.name };
    const attributes = this.#host.ask("attributes", { universalId: known.universalId });
    for (const [name, values] of Object.entries(attributes)) {
      const value = values.length > 1 ? values : values[0];
      user[NAMES[name] ?? name] = name === "inetUserStatus" ? String(value).toLowerCase() : value;
    }
    return user;
  }

  read(resource) {
    const id = USERS.exec(String(resource))?.[1];
    return id === undefined ? missing("read", resource) : toJava(this.#user(id));
  }

  query(resource, parameters) {
    const name = BY_NAME.exec(String(parameters?._queryFilter))?.[1];
    if (!USERS.test(String(resource)) || name === undefined) {
      return missing("query", `${resource} with ${parameters?._queryFilter}`);
    }
    const user = this.#user(name);
    return toJava({ result: user === null ? [] : [user], resultCount: user === null ? 0 : 1 });
  }
}

for (const name of ["create", "update", "patch", "delete", "action"]) {
  Object.defineProperty(Openidm.prototype, name, { value: (resource) => missing(name, resource) });
}
