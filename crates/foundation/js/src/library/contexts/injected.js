// AM's own ways to a user, which scripts of journeys took before there was `idRepository.getIdentity`:
// `IdUtils.getIdentity(name, realm)`, and `InjectorHolder.getInstance(IdentityProvider)`.

import { register } from "../java/classes.js";
import { JavaObject } from "../java/object.js";
import { state } from "../state.js";

/** Takes the users of the journey, for the current run. */
export function inject(users) {
  state.repository = users;
}

/** Returns null if there is no such user. */
function getIdentity(name) {
  const user = state.repository.getIdentity(name);
  return user.exists() ? user : null;
}

export class IdUtils extends JavaObject {
  static className = "com.sun.identity.idm.IdUtils";
  static getIdentity = getIdentity;
}

export class IdentityProvider extends JavaObject {
  static className = "org.forgerock.openam.auth.nodes.IdentityProvider";

  getIdentity(name) {
    return getIdentity(name);
  }
}

export class InjectorHolder extends JavaObject {
  static className = "org.forgerock.openam.auth.nodes.InjectorHolder";
  static getInstance = (Class) => new Class();
}

for (const Class of [IdUtils, IdentityProvider, InjectorHolder]) register(Class.className, Class);
register("org.forgerock.guice.core.InjectorHolder", InjectorHolder);
