// Scripts that say whether `issuer` is trusted. Their completion value is null, a `TrustedJwtIssuerConfig`, or an
// object with its members.

import { toJson } from "../library.js";
import { common } from "./common.js";
import { IdRepository } from "./id_repository.js";
import { Secrets } from "./variables.js";

const trust = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const globals = {
      ...common(input, host, { nextGeneration }),
      issuer: () => input.issuer,
      idRepository: () => new IdRepository(host),
      secrets: () => new Secrets(host),
    };
    return { globals, result: (returned) => toJson(returned ?? null) };
  },
});

export const jwtIssuer = trust(false);
export const jwtIssuerNext = trust(true);
