// The contexts in which scripts run. Each says what its globals are, and how the result is found.
//
// | member              | meaning                                                                                       |
// |---------------------|-----------------------------------------------------------------------------------------------|
// | `nextGeneration`    | whether scripts get JavaScript's own strings                                                  |
// | `open(input, host)` | returns `globals`, a function for each, and `result(value, script)` for the completion value; `script` are the globals as the script has left them |

import { accessToken, accessTokenNext } from "./contexts/access_token.js";
import { authorizeData, authorizeDataNext } from "./contexts/authorize_data.js";
import { claims, claimsNext } from "./contexts/claims.js";
import { configProvider, configProviderNext } from "./contexts/config_provider.js";
import { decision, decisionNext, designed } from "./contexts/decision.js";
import { evaluateScope, evaluateScopeNext } from "./contexts/evaluate_scope.js";
import { jwtIssuer, jwtIssuerNext } from "./contexts/jwt_issuer.js";
import { library } from "./contexts/library.js";
import { mayAct, mayActNext } from "./contexts/may_act.js";
import { policyCondition, policyConditionNext } from "./contexts/policy.js";
import { profile, profileNext } from "./contexts/profile.js";
import { registration } from "./contexts/registration.js";
import { validateScope, validateScopeNext } from "./contexts/validate_scope.js";
import { value } from "./contexts/value.js";

/** By AM's name of the context. */
export const CONTEXTS = {
  AUTHENTICATION_TREE_DECISION_NODE: decision,
  CONFIG_PROVIDER_NODE: configProvider,
  CONFIG_PROVIDER_NODE_NEXT_GEN: configProviderNext,
  LIBRARY: library,
  NODE_DESIGNER: designed,
  OAUTH2_ACCESS_TOKEN_MODIFICATION: accessToken,
  OAUTH2_ACCESS_TOKEN_MODIFICATION_NEXT_GEN: accessTokenNext,
  OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER: authorizeData,
  OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER_NEXT_GEN: authorizeDataNext,
  OAUTH2_DYNAMIC_CLIENT_REGISTRATION: registration,
  OAUTH2_EVALUATE_SCOPE: evaluateScope,
  OAUTH2_EVALUATE_SCOPE_NEXT_GEN: evaluateScopeNext,
  OAUTH2_MAY_ACT: mayAct,
  OAUTH2_MAY_ACT_NEXT_GEN: mayActNext,
  OAUTH2_SCRIPTED_JWT_ISSUER: jwtIssuer,
  OAUTH2_SCRIPTED_JWT_ISSUER_NEXT_GEN: jwtIssuerNext,
  OAUTH2_VALIDATE_SCOPE: validateScope,
  OAUTH2_VALIDATE_SCOPE_NEXT_GEN: validateScopeNext,
  OIDC_CLAIMS: claims,
  OIDC_CLAIMS_NEXT_GEN: claimsNext,
  POLICY_CONDITION: policyCondition,
  POLICY_CONDITION_NEXT_GEN: policyConditionNext,
  SCRIPTED_DECISION_NODE: decisionNext,
  SOCIAL_IDP_PROFILE_TRANSFORMATION: profile,
  SOCIAL_PROVIDER_HANDLER_NODE: profileNext,
  value,
};
