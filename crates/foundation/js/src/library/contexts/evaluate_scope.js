// Scripts that add to the information about an access token: their value is an object or a map.

import { toJson } from "../library.js";
import { AccessToken } from "./access_token.js";
import { common } from "./common.js";

const evaluation = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const token = new AccessToken(input.token);
    const globals = { ...common(input, host, { nextGeneration }), accessToken: () => token };
    return { globals, result: (value) => toJson(value) };
  },
});

export const evaluateScope = evaluation(false);
export const evaluateScopeNext = evaluation(true);
