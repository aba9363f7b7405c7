// `org.mozilla.javascript.Context`, which scripts ask for the version of the engine.

import { JavaObject } from "./object.js";
import { string } from "./strings.js";

export class Context extends JavaObject {
  static className = "org.mozilla.javascript.Context";

  static getCurrentContext() {
    return new Context();
  }

  getImplementationVersion() {
    return string("Quorate, compatible with Rhino 1.7.14");
  }
}
