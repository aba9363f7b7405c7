// Scripts that add parameters to authorization responses: their value is an object or a map.

import { toJson } from "../library.js";
import { common } from "./common.js";

const provider = (nextGeneration) => ({
  nextGeneration,
  open: (input, host) => ({ globals: common(input, host, { nextGeneration }), result: (value) => toJson(value) }),
});

export const authorizeData = provider(false);
export const authorizeDataNext = provider(true);
