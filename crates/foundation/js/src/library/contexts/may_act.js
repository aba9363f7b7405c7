// Scripts that say who may act for the subject of a token. `token` is an access token or an ID token.
//
// They call `token.setMayAct(value)`. Other changes have no effect: `ignored` has their names, for the log.

import { ArrayList, HashSet } from "../java/collections.js";
import { AccessToken } from "./access_token.js";
import { common } from "./common.js";

const delegation = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const token = new AccessToken(input.token);
    const { scope } = input.token;
    const globals = {
      ...common(input, host, { nextGeneration }),
      token: () => token,
      requestedToken: () => token,
      scopes: () => (nextGeneration ? new ArrayList(scope) : new HashSet(scope)),
    };
    const result = () => {
      const { mayAct, fields, ignored } = AccessToken.changes(token);
      const { may_act: field, ...others } = fields;
      return { mayAct: mayAct ?? field, ignored: [...ignored, ...Object.keys(others)] };
    };
    return { globals, result };
  },
});

export const mayAct = delegation(false);
export const mayActNext = delegation(true);
