// Scripts that configure a node.

import { configProvider } from "../../contexts/config_provider.js";
import { given } from "./given.js";

export const open = given(configProvider);

export default [
  [
    "a configuration of the state's values",
    "config = {message: {en: 'Hello ' + nodeState.get('username').asString()}, n: new java.util.ArrayList([1])}",
    { config: { message: { en: "Hello ann" }, n: [1] } },
  ],
  ["no configuration", "var other = 1;", {}],
];
