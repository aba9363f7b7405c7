// The globals through which scripts reach Java classes: `java`, `org`, `Packages`, `JavaImporter` and the like.

import { register } from "./classes.js";
import { importClass, importPackage, JavaImporter } from "./importer.js";
import { Finder } from "./package.js";
import "./standard.js";

export { register };

/** Returns the globals that lead to Java classes; `allowed(className)` is the configured white-list and black-list. */
export function globals(allowed) {
  // `Packages` is the package without a name, which contains all others.
  const Packages = new Finder(allowed).find("");
  const { java, javax, org, com } = Packages;
  return { java, javax, org, com, Packages, JavaImporter, importPackage, importClass };
}
