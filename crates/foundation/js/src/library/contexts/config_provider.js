// Scripts that configure a node: they assign its attributes to `config`.

import { toJson } from "../java/convert.js";
import { journey } from "./journey.js";

const provider = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const { globals, changes } = journey(input, host, { nextGeneration, results: ["config"] });
    return { globals, result: (_, script) => ({ config: toJson(script.config), ...changes() }) };
  },
});

export const configProvider = provider(false);
export const configProviderNext = provider(true);
