// @ts-check
// Which updates interrupt users or services, or open access. `api.js` asks before them, whichever screen sends them.
import { addresses } from './apis/hosts.js';
import { callerKey, covers, hasExpired, mayOverlap, meetsConditions, overlap, ruleText, termsText } from './apis/rules.js';
import { plain } from './schema.js';

/** @typedef {import('./apis/rules.js').Rule} Rule */
/** @typedef {import('./apis/rules.js').Route} Route */
/** Compares the stored object with the one that is sent. @typedef {(before: any, after: any) => (string | false)[]} Check */

/** Maximum number of names in one sentence. */
const MAX_NAMED = 8;

export const LOCK = 'All sessions and tokens of the user end now. The user cannot sign in until you unlock the account.';
export const REPORT_MODE = 'Gateways then let every request pass, also one without a token, and only record what they would deny.';
export const NEW_PASSWORD = 'The current password stops working, and the user is signed out everywhere.';

/** Returns a sentence that lists names; `false` if there are none. @param {string} start @param {string[]} names */
export function listing(start, names) {
  const more = names.length > MAX_NAMED ? `; and ${names.length - MAX_NAMED} more` : '';
  return names.length > 0 && `${start}: ${names.slice(0, MAX_NAMED).join('; ')}${more}.`;
}

/** Returns the members of an object that are defined, with the scopes in order. @param {object} object */
const membersOf = (object) => Object.entries(object)
  .filter(([, member]) => member !== undefined)
  .map(([name, member]) => [name, name === 'scopes' && Array.isArray(member) ? member.toSorted() : member]);

/** Returns JSON that does not depend on the order of members or scopes. @param {unknown} item */
const canonical = (item) => JSON.stringify(item, (_, value) => (value?.constructor === Object ? membersOf(value).sort() : value));

/** Returns the items that `after` lacks. @template T @param {T[]} [before] @param {T[]} [after] */
export function removed(before = [], after = []) {
  const kept = new Set(after.map(canonical));
  return before.filter((item) => !kept.has(canonical(item)));
}

/** Names an owner or a member, such as `group hr`. @param {object} owner */
const nameOf = (owner) => Object.entries(owner).flat().join(' ');

/** @param {any} before @param {any} after */
const lostOwners = (before, after) =>
  listing('These owners can no longer manage it', removed(before.owners, after.owners ?? before.owners).map(nameOf));

/** Returns a check of a member that switches an object on. @param {string} member @param {string} effect @returns {Check} */
const switchedOff = (member, effect) => (before, after) => [before[member] !== false && after[member] === false && effect];

/** @type {Check} */
function agent(before, after) {
  const core = (/** @type {any} */ one) => one.coreOAuth2ClientConfig ?? one;
  const isInactive = (/** @type {any} */ one) => plain(core(one).status) === 'Inactive';
  const isPublic = (/** @type {any} */ one) => plain(core(one).clientType) === 'Public';
  const keepsFormer = plain(after.advancedOAuth2ClientConfig?.formerSecretLifetime) > 0;

  return [
    !isInactive(before) && isInactive(after) && 'Deactivation ends all tokens now, and no new ones are issued.',
    !isPublic(before) && isPublic(after)
      && 'A public client cannot authenticate: services that use its secret or key get no more tokens of their own.',
    Boolean(plain(core(after).userpassword)) && (keepsFormer
      ? 'The current secret stops working when the Former Secret Lifetime is over.'
      : 'The current secret stops working now, and all tokens end.'),
    listing('Workloads of these issuers lose a binding to this client',
      removed(before.workloads, after.workloads ?? before.workloads).map(({ issuer }) => issuer)),
    lostOwners(before, after),
  ];
}

/** @type {Check} */
function user(before, after) {
  const isLocked = (/** @type {any} */ one) => String(one.inetUserStatus).toLowerCase() === 'inactive';
  const hasPassword = String(after.userpassword ?? after.userPassword ?? '') !== '';

  return [!isLocked(before) && isLocked(after) && LOCK, hasPassword && NEW_PASSWORD];
}

/** @type {Check} */
function group(before, after) {
  const members = removed(before.members?.uniqueMember, after.members?.uniqueMember ?? before.members?.uniqueMember);
  const subgroups = removed(before.subgroups, after.subgroups ?? before.subgroups);
  const privileges = Object.keys(before.privileges ?? {}).filter((name) => before.privileges[name] && after.privileges?.[name] === false);
  const unless = (after.subgroups ?? before.subgroups)?.length > 0 ? ', unless a subgroup still has them' : '';

  return [
    listing(`These users lose the access that the group gives${unless}`, members),
    listing(`The members of these subgroups lose the access that the group gives${unless}`, subgroups),
    listing('Its members lose', privileges),
  ];
}

/** Splits rules into rules of one scope. @param {Rule[]} [rules] @returns {Rule[]} */
const grantsOf = (rules = []) => rules.flatMap((rule) => (rule.scopes ?? []).map((scope) => ({ ...rule, scopes: [scope] })));

/**
 * Returns the grants that `others` have too, and the rest. A grant that two rules give counts twice.
 * @param {Rule[]} grants @param {Rule[]} others
 */
function partition(grants, others) {
  const keyOf = (/** @type {Rule} */ grant) => callerKey(grant) + grant.scopes[0];
  const unmatched = Map.groupBy(others, keyOf);
  const { common = [], rest = [] } = Object.groupBy(grants, (grant) => (unmatched.get(keyOf(grant))?.pop() ? 'common' : 'rest'));

  return { common, rest };
}

/** Says which access ends with a change of rules, and which other rules still give. @param {Rule[]} [before] @param {Rule[]} [after] */
export function lostGrants(before, after) {
  const { common: kept, rest: lost } = partition(grantsOf(before), grantsOf(after));
  const inForce = kept.filter((grant) => !hasExpired(grant));
  const active = lost.filter((grant) => !hasExpired(grant));

  const ending = active.filter((grant) => !inForce.some((other) => covers(other, grant)));
  const remaining = inForce.filter((other) => active.some((grant) => overlap(other, grant)));

  return [
    listing('These grants end or change now, also for tokens that are in use', ending.map(ruleText)),
    listing('These grants have already expired', lost.filter(hasExpired).map(ruleText)),
    listing(ending.length > 0 ? 'Other rules still grant' : 'No access ends, because other rules still grant', remaining.map(termsText)),
  ];
}

/**
 * Returns the grants whose conditions a new or changed rule lacks. A caller needs only one rule. Expired rules count,
 * because their end was intended.
 * @param {Rule[]} [before] @param {Rule[]} [after]
 */
function bypassedGrants(before, after) {
  const existing = grantsOf(before);
  const { rest: added } = partition(grantsOf(after), existing);
  const wider = added.filter((grant) => !hasExpired(grant) && !existing.some((other) => covers(other, grant)));

  return existing.filter((other) => wider.some((grant) => mayOverlap(grant, other) && !meetsConditions(grant, other)));
}

/** @param {Route} route */
export const routeText = ({ methods, path }) => (methods ? `${methods.join(', ')} ${path}` : path);

/** Whether a route takes all requests of another one with its path. @param {Route} route @param {Route} other */
const replaces = (route, other) => route.path === other.path
  && (!route.methods || (Boolean(other.methods) && removed(other.methods, route.methods).length === 0));

/** Whether a request may match both routes. @param {Route} one @param {Route} other */
function shareRequests(one, other) {
  if (one.methods && other.methods && !one.methods.some((method) => other.methods?.includes(method))) return false;

  const [first = [], second = []] = [one, other].map(({ path }) => String(path).split('/'));
  for (const [at, segment] of first.entries()) {
    const both = `${segment}/${second[at]}`;
    if (/\*|\{\+/.test(both)) return true;
    if (segment !== second[at] && !both.includes('{')) return false;
  }
  return first.length === second.length;
}

/** Returns the sets of scopes of which a route needs one. @param {Route} route */
const scopeSets = ({ scopes = [], anyOf = [scopes] }) => anyOf;

/** Names what `former` requires and `route` does not. @param {Route} route @param {Route} former */
function droppedRequirements(route, former) {
  if (route.deny || former.public) return [];
  if (former.deny) return ['its denial of everyone'];

  const isPart = (/** @type {string[]} */ part, /** @type {string[]} */ all) => part.every((scope) => all.includes(scope));
  const isNew = (/** @type {string[]} */ set) => !scopeSets(former).some((old) => isPart(old, set));

  // Another path may have scopes of its own. For the same one, any other scope admits other tokens.
  const hasFewerScopes = scopeSets(route).filter(isNew).some((set) =>
    route.path === former.path || scopeSets(former).some((old) => isPart(set, old)));

  return [
    route.public && 'a token',
    hasFewerScopes && 'scopes',
    !meetsConditions(route, { mfa: former.mfa }) && 'a second factor',
    !meetsConditions(route, { maxAge: former.maxAge }) && 'a recent login',
    former.when && (!route.when || removed(route.when, former.when).length > 0) && 'its present conditions',
    former.subjectType && former.subjectType !== route.subjectType && `acting for a ${former.subjectType}`,
    former.allowUpgrade === false && route.allowUpgrade !== false && 'its ban on upgrades',
    route.websocketToken && !former.websocketToken && 'the Authorization header for WebSockets',
  ].filter(Boolean);
}

/** Describes the routes whose requests a route that requires less now decides. @param {Route[]} [before] @param {Route[]} [after] */
function weakenedRoutes(before = [], after = []) {
  const positions = new Map(before.map((route, at) => [canonical(route), at]));
  const current = after.map((route) => ({ route, position: positions.get(canonical(route)) ?? Infinity }));

  return before.flatMap((former, at) => {
    const end = after.findIndex((route) => replaces(route, former)) + 1 || after.length;

    // Requests that an earlier route took were never decided by this one.
    const deciding = current.slice(0, end).filter(({ route, position }) =>
      position > at && shareRequests(route, former) && !before.slice(0, at).some((earlier) => replaces(earlier, route)));

    return deciding.flatMap(({ route }) => {
      const dropped = droppedRequirements(route, former);
      const by = route.path === former.path ? '' : `, at ${routeText(route)}`;

      return dropped.length > 0 ? `${routeText(former)}${by} (${dropped.join(', ')})` : [];
    });
  });
}

/** Says how a change of an API opens access. @type {Check} */
function openings(before, after) {
  const publicRoutes = (/** @type {{ routes?: Route[] }} */ { routes = [] }) => routes.filter((route) => route.public).map(routeText);
  const bypassed = bypassedGrants(before.access, after.access);

  return [
    before.enforcement !== 'report' && after.enforcement === 'report' && REPORT_MODE,
    Boolean(before.senderConstraint) && !after.senderConstraint && 'Tokens no longer have to be bound to their sender.',
    listing('Anybody can then call these routes without a token', removed(publicRoutes(after), publicRoutes(before))),
    listing('These routes lose requirements', weakenedRoutes(before.routes, after.routes)),
    listing('Callers of the new or changed rule no longer have to meet the conditions of these grants', bypassed.map(termsText)),
  ];
}

/**
 * Returns the methods and paths that no longer have a route, such as `POST /items`. A route without methods has all.
 * @param {Route[]} [before]
 * @param {Route[]} [after]
 */
function lostRoutes(before = [], after = []) {
  return before.flatMap(({ path, methods = [] }) => {
    const remaining = after.filter((route) => route.path === path);
    if (remaining.some((route) => !route.methods?.length)) return [];

    const kept = remaining.flatMap((route) => route.methods ?? []).map((method) => method.toUpperCase());
    if (methods.length > 0) return removed(methods, kept).map((method) => `${method} ${path}`);
    return [kept.length > 0 ? `${path}, except ${kept.join(', ')}` : path];
  });
}

/** @type {Check} */
function api(before, after) {
  const isEnforced = before.enforcement === 'report' && after.enforcement !== 'report';

  return [
    ...openings(before, after),
    ...lostGrants(before.access, after.access),
    listing('Gateways no longer find the API at', removed(addresses(before), addresses(after))),
    listing('Gateways may reject requests for these removed routes', lostRoutes(before.routes, after.routes)),
    isEnforced && 'Gateways start to reject the requests that they only report now.',
    lostOwners(before, after),
  ];
}

/** @type {Check} */
const realm = (before, after) => [
  ...switchedOff('active', 'All sessions and tokens of the realm end now, and nobody can sign in to it.')(before, after),
  listing('These aliases stop working', removed(before.aliases, after.aliases)),
];

/** @type {Check} */
function authentication(before, after) {
  const journey = after.core?.orgConfig;
  const requiresMfa = (/** @type {any} */ one) => one.general?.mfaPolicy === 'required';

  return [
    Boolean(journey) && journey !== before.core?.orgConfig && `Users sign in with the journey ${journey} from now on.`,
    !requiresMfa(before) && requiresMfa(after) && 'Users whose session has no second factor must sign in again, with one.',
  ];
}

/** @type {Check} */
function identityProvider(before, after) {
  const trustsMfa = (/** @type {any} */ one) => one.trustedMfaAmrValues?.length > 0 || one.trustedMfaAcrValues?.length > 0;
  return [
    ...switchedOff('enabled', 'Users can no longer sign in at the provider.')(before, after),
    !trustsMfa(before) && trustsMfa({ ...before, ...after })
      && 'Its users can no longer enroll a first authenticator here without MFA at the provider.',
    trustsMfa(before) && !trustsMfa({ ...before, ...after }) && 'Its users who need a second factor must enroll one here.',
  ];
}

/** Checks by the path below the realm. @type {[RegExp, Check][]} */
const CHECKS = [
  [/^realm-config\/agents\/(groups\/)?[^/]+\/[^/]+$/, agent],
  [/^users\/[^/]+$/, user],
  [/^groups\/[^/]+$/, group],
  [/^apis\/[^/]+$/, api],
  [/^global-config\/realms\/[^/]+$/, realm],
  [/^realm-config\/authentication$/, authentication],
  [/^policies\/[^/]+$/, switchedOff('active', 'The policy no longer allows or denies anything.')],
  [/\/authenticationtrees\/trees\/[^/]+$/, switchedOff('enabled', 'Nobody can use this journey any more.')],
  [/\/SocialIdentityProviders(\/|$)/, identityProvider],
  [/^teams\/[^/]+$/, (before, after) =>
    [listing('These members lose the team’s APIs and clients', removed(before.members, after.members).map(nameOf))]],
  [/^workload-issuers\/[^/]+$/, (before, after) =>
    [listing('Workloads lose their present binding to', removed(before.clients, after.clients).map(({ client }) => client))]],
  [/\/mappings\/[^/]+$/, (before, after) =>
    [listing('Whatever these keys have signed or encrypted becomes invalid', removed(before.aliases, after.aliases))]],
];

/** Returns the check for updates of an object, if they can interrupt anybody. @param {string} path below the realm */
export const checkOf = (path) => CHECKS.find(([pattern]) => pattern.test(path))?.[1];
