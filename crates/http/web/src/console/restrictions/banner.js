// @ts-check
// The restrictions that apply to a realm, an API, a client or an explained request.
import { to } from '../address.js';
import { h, link, moment } from '../dom.js';
import { listing } from '../effects.js';
import { may } from '../rights.js';

/** @typedef {{ name: string, author: string, reason?: string, expires?: string }} Summary */
/** With the clients whose rules it stops, by API. @typedef {Summary & { apis: Record<string, string[]> }} InForce */

/** @param {InForce['apis']} apis */
const places = (apis) => Object.entries(apis).map(([api, clients]) => (clients.length > 0 ? `${clients.join(', ')} at ${api}` : api));

/** @param {Summary & Partial<InForce>} restriction */
const line = ({ name, author, reason, expires, apis = {} }) => h('li',
  may('apis') ? link(name, to(['restrictions'], { filter: name })) : h('span.id', name),
  `, by ${author}`,
  expires && `, until ${moment(expires)}`,
  reason && `: ${reason}`,
  Object.keys(apis).length > 0 && h('div', listing('It applies to', places(apis))));

/** @param {(Summary | InForce)[]} [restrictions] */
export const restrictionBanner = (restrictions = []) => restrictions.length > 0
  && h('div.message.warn.restricted', { role: 'status' },
    h('b', 'An administrator has restricted access, whatever the rules allow.'),
    h('ul', { tabindex: 0 }, restrictions.map(line)));
