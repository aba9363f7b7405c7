// `policy` of next-generation scripts: decisions by the policies of the script's realm.

import { toJava, toJson } from "../java/convert.js";
import { JavaObject } from "../java/object.js";

export class PolicyEvaluator extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.ScriptPolicyService";

  #host;

  constructor(host) {
    super();
    this.#host = host;
  }

  evaluate(subject, application, resources, environment) {
    return toJava(this.#host.ask("evaluate", toJson({ subject, application, resources, environment })));
  }

  evaluateTree(subject, application, resource, environment) {
    return toJava(this.#host.ask("evaluateTree", toJson({ subject, application, resource, environment })));
  }
}
