// Conditions of policies: what scripts are given, and what becomes of the globals that they assign.

import { policyCondition } from "../contexts/policy.js";

const INPUT = {
  script: { id: "1", name: "Office hours", levels: ["error"] },
  realm: "/alpha",
  classes: { allowed: ["*"], forbidden: [] },
  username: "id=ann,ou=user,o=alpha,ou=services,ou=am-config",
  resourceURI: "https://bank.example:443/payments/7",
  environment: { IP: ["192.0.2.1", "192.0.2.2"], none: [] },
};

export const open = (_, host) => policyCondition.open(INPUT, host);

const decided = (authorized, others = {}) => ({ authorized, advice: {}, responseAttributes: {}, ...others });

export default [
  ["a script that assigns nothing denies", "var a = true; a", decided(false)],
  ["a script allows", "authorized = true", decided(true)],
  ["also with `var`", "var authorized = true", decided(true)],
  ["also with Java's truth", "authorized = java.lang.Boolean.TRUE", decided(true)],
  ["null denies", "authorized = null", decided(false)],
  [
    "what a script knows of the request",
    "authorized = /payments\\/(\\d+)$/.exec(resourceURI)[1] === '7' && username.indexOf('id=ann,') === 0 && realm === '/alpha'",
    decided(true),
  ],
  [
    "the environment has sets",
    `var ip = environment.get('IP');
    authorized = ip.iterator().next() == '192.0.2.1' && ip.contains('192.0.2.2') && environment.get('none').isEmpty()
      && environment.get('missing') === null`,
    decided(true),
  ],
  [
    "advice and attributes are lists of texts",
    `advice.put('AuthLevelConditionAdvice', ['20']); responseAttributes.put('branch', new java.util.HashSet(['HB']));
    responseAttributes.put('limit', 300); responseAttributes.put('nothing', null)`,
    decided(false, {
      advice: { AuthLevelConditionAdvice: ["20"] },
      responseAttributes: { branch: ["HB"], limit: ["300"], nothing: [] },
    }),
  ],
  ["a decision has an end", "authorized = true; ttl = 1700000000000.5", decided(true, { ttl: 1700000000000 })],
  ["also none", "authorized = true; ttl = java.lang.Long.MAX_VALUE", decided(true)],
  ["an end that is no time is now", "authorized = true; ttl = 'soon'", decided(true, { ttl: 0 })],
  [
    "without a session there is neither `session` nor `identity`",
    "authorized = typeof session === 'undefined' && typeof identity === 'undefined'",
    decided(true),
  ],
];
