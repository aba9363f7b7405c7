// Scripts whose result is their completion value. Each member of the input is a global, and all Java classes are there.

import { globals as packages, toJava, toJson } from "../library.js";

const classes = packages(() => true);

export const value = {
  open(input) {
    const globals = {};
    for (const name of Object.keys(classes)) globals[name] = () => classes[name];
    for (const name of Object.keys(input)) globals[name] = () => toJava(input[name]);
    return { globals, result: (completion) => toJson(completion) };
  },
};
