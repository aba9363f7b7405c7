// What scripts of journeys find besides the common globals.
//
// | member of the input      | globals                                                                         |
// |--------------------------|---------------------------------------------------------------------------------|
// | `state`                  | `nodeState`; first generation: `sharedState`, `transientState`                   |
// | `headers`, `parameters`  | `requestHeaders`, `requestParameters`: lists by name                             |
// | `cookies`                | next generation: `requestCookies`                                                |
// | `existingSession`        | `existingSession`, if the user has one: its properties                           |
//
// Scripts of the next generation also get `openidm`.

import { HashMap } from "../java/collections.js";
import { toJava } from "../java/convert.js";
import { CaseInsensitiveMap } from "../java/maps.js";
import { common, lists } from "./common.js";
import { IdRepository } from "./id_repository.js";
import { inject } from "./injected.js";
import { NextNodeState, NodeState } from "./node_state.js";
import { Openidm } from "./openidm.js";
import { Secrets } from "./variables.js";

/**
 * Returns the globals, and a function for what the script has changed: `{state, identities}`. `results` are the names
 * of globals that the script assigns.
 */
export function journey(input, host, { nextGeneration, results }) {
  const state = new (nextGeneration ? NextNodeState : NodeState)(input.state);
  const repository = new IdRepository(host);
  inject(repository);
  const globals = {
    ...common(input, host, { nextGeneration }),
    // They exist before a script assigns them, or strict functions could not.
    ...Object.fromEntries(results.map((name) => [name, () => undefined])),
    nodeState: () => state,
    idRepository: () => repository,
    requestHeaders: () => lists(CaseInsensitiveMap, input.headers),
    requestParameters: () => toJava(input.parameters),
    secrets: () => new Secrets(host),
  };
  if (nextGeneration) {
    globals.requestCookies = () => HashMap.freeze(toJava(input.cookies));
    globals.openidm = () => new Openidm(host);
  } else {
    globals.sharedState = () => NodeState.shared(state);
    globals.transientState = () => NodeState.transient(state);
  }
  if (input.existingSession) globals.existingSession = () => HashMap.freeze(toJava(input.existingSession));
  const changes = () => ({ state: NodeState.changes(state), identities: IdRepository.changes(repository) });
  return { globals, changes };
}
