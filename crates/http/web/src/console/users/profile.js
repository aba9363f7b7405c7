// @ts-check
// The attributes and the state of a user.
import { to } from '../address.js';
import { facts, h, link, moment } from '../dom.js';
import { badge, card } from '../page.js';
import { accountUrl } from '../public-url.js';
import { may } from '../rights.js';

/** @param {any} user */
export const isActive = (user) => (user.inetUserStatus?.[0] ?? 'Active') === 'Active';

/** @param {any} user @param {string | null} lockedUntil end of a temporary lockout, which the profile does not show */
export function state(user, lockedUntil) {
  if (!isActive(user)) return badge('no', 'Locked');

  return lockedUntil ? badge('no', `Locked until ${moment(lockedUntil)}`) : badge('yes', 'Active');
}

/** Attributes can have several values. @param {any} values */
export const text = (values) => [values ?? []].flat().join(', ');

/** `20261220120508Z`, as directories write it. @param {string} [time] */
const stamp = (time) => time?.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d).*/, '$1-$2-$3T$4:$5:$6Z');

/** @param {string} name */
const unverifiedHint = (name) => h('div.hint', 'The user may have chosen their values, so they match no condition of a route. ',
  may('users', 'modify') && ['Check them, then remove their names from unverifiedAttributes in the JSON of ',
    link('all attributes', to(['edit', 'users', name])), '.']);

/** @param {string} name @param {any} user */
export const profile = (name, user) => card('Profile', facts([
  ['Name', text(user.cn)],
  ['Email', text(user.mail)],
  ['Unverified', text(user.unverifiedMail)],
  ['Unverified attributes', user.unverifiedAttributes?.length > 0 && [text(user.unverifiedAttributes), unverifiedHint(name)]],
  ['Phone', text(user.telephoneNumber)],
  ['Account page', h('span.id', accountUrl())],
  ['Changed', moment(stamp(user.modifyTimestamp?.[0]))],
]));
