// @ts-check
// Made-up data that a script of each kind can be run with.

const PERSON = { name: 'ann', attributes: { mail: ['ann@example.com'], cn: ['Ann Example'] }, groups: ['staff'] };

/** @type {Record<string, any>} */
const SAMPLES = {
  AUTHENTICATION_TREE_DECISION_NODE: {
    bindings: { sharedState: { username: 'ann' }, requestHeaders: { 'user-agent': ['test'] } },
  },
  POLICY_CONDITION: {
    bindings: { identity: PERSON, environment: { requestIp: '10.0.0.7' },
      resourceURI: 'https://shop.example.com/orders' },
  },
  OAUTH2_ACCESS_TOKEN_MODIFICATION: { bindings: { identity: PERSON, scopes: ['openid'] } },
  OIDC_CLAIMS: { bindings: { identity: PERSON, scopes: ['openid', 'profile'] } },
};

/** @param {string} context */
export const samples = (context) => JSON.stringify(SAMPLES[context] ?? { bindings: { identity: PERSON } }, null, 2);
