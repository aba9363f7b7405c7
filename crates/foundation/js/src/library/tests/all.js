// Makes a context of each table of tests, and the context `tables`, in which `tables()` returns their rows by name.

import { CONTEXTS } from "../contexts.js";
import { globals as packages, toJson } from "../library.js";
import tables from "./tables.js";

const classes = packages(() => true);

for (const { name, globals, nextGeneration, open: own } of tables) {
  const open = (input, host, script) => {
    const given = { ...classes, ...globals(script) };
    const thunks = Object.keys(given).map((name) => [name, () => given[name]]);
    return { globals: Object.fromEntries(thunks), result: (completion) => toJson(completion) };
  };
  CONTEXTS[name] = { nextGeneration, open: own ?? open };
}

const rows = Object.fromEntries(tables.map(({ name, rows, refused }) => [name, { rows, refused }]));
CONTEXTS.tables = { open: () => ({ globals: { tables: () => () => rows }, result: (completion) => completion }) };
