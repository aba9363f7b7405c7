// The Java classes that scripts can name. Each context adds its own with `register`, before the library is frozen.

/** Classes by full name. */
export const classes = Object.create(null);

/** Names of the packages that contain them. */
const packages = new Set();

/** Says whether there is a class, or a package with classes, of this name. */
export function exists(name) {
  return name in classes || packages.has(name);
}

/** Makes a class available to scripts. They may leave out `new`, which classes of JavaScript do not allow. */
export function register(name, Class) {
  if (!Object.hasOwn(Class, "className")) Object.defineProperty(Class, "className", { value: name });
  if (!Object.hasOwn(Class, "toString"))
    Object.defineProperty(Class, "toString", { value: () => `[JavaClass ${name}]` });
  for (let end = name.indexOf("."); end > 0; end = name.indexOf(".", end + 1)) packages.add(name.slice(0, end));
  classes[name] = new Proxy(Class, { apply: (Class, _, given) => new Class(...given) });
}

/** Returns the last part of a full name. */
export function simpleName(name) {
  return name.slice(name.lastIndexOf(".") + 1);
}
