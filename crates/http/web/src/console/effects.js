// @ts-check
// Which updates interrupt users or services. `api.js` asks before them, whichever screen sends them. Who gains or loses
// access is in the server's plan: see `plan.js`.
import { plain } from './schema.js';

/** Compares the stored object with the one that is sent. @typedef {(before: any, after: any) => (string | false)[]} Check */

/** Maximum number of names in one sentence. */
const MAX_NAMED = 8;

const LOCK_START = 'All sessions and tokens of the user end now. The user cannot sign in until';

export const LOCK = `${LOCK_START} you unlock the account.`;
export const LOCK_PROTECTED = `${LOCK_START} an administrator unlocks the account. You cannot do that, because the user has rights that you lack.`;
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

/** Returns a check of a member that switches an object on. @param {string} member @param {string} effect @returns {Check} */
const switchedOff = (member, effect) => (before, after) => [before[member] !== false && after[member] === false && effect];

/** For agents and their groups. Clients have a plan. @type {Check} */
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

/** @type {Check} */
function workloadIssuer(before, after) {
  const audiences = (/** @type {{ apis?: Record<string, { audiences: string[] }> }} */ { apis = {} }) =>
    Object.entries(apis).flatMap(([api, entry]) => entry.audiences.map((audience) => `${audience} at ${api}`));

  return [
    listing('Workloads lose their present binding to', removed(before.clients, after.clients).map(({ client }) => client)),
    listing('Gateways no longer accept its tokens for', removed(audiences(before), audiences(after))),
  ];
}

/** Checks by the path below the realm. @type {[RegExp, Check][]} */
const CHECKS = [
  [/^realm-config\/agents\/(?!OAuth2Client\/)(groups\/)?[^/]+\/[^/]+$/, agent],
  [/^users\/[^/]+$/, user],
  [/^groups\/[^/]+$/, group],
  [/^global-config\/realms\/[^/]+$/, realm],
  [/^realm-config\/authentication$/, authentication],
  [/^policies\/[^/]+$/, switchedOff('active', 'The policy no longer allows or denies anything.')],
  [/\/authenticationtrees\/trees\/[^/]+$/, switchedOff('enabled', 'Nobody can use this journey any more.')],
  [/\/SocialIdentityProviders(\/|$)/, identityProvider],
  [/^workload-issuers\/[^/]+$/, workloadIssuer],
  [/\/mappings\/[^/]+$/, (before, after) =>
    [listing('Whatever these keys have signed or encrypted becomes invalid', removed(before.aliases, after.aliases))]],
];

/** Returns the check for updates of an object, if they can interrupt anybody. @param {string} path below the realm */
export const checkOf = (path) => CHECKS.find(([pattern]) => pattern.test(path))?.[1];
