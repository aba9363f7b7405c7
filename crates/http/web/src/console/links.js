// @ts-check
// Names of objects. Each is a link if the user may open the object.
import { to } from './address.js';
import { h, link } from './dom.js';
import { may, mayOpen, mayOpenTeam } from './rights.js';

/** @param {string} screen @param {string} name @param {boolean} isOpen @param {Record<string, string>} [query] */
const named = (screen, name, isOpen, query) => (isOpen ? link(name, to([screen, name], query), 'name') : h('span.name', name));

/** @param {string} name @param {string} [tab] */
export const apiLink = (name, tab = '') => named('apis', name, mayOpen('apis', name), { tab });

/** @param {string | undefined} id `undefined` for self-registered clients @param {string} [tab] */
export const clientLink = (id, tab = '') => (id ? named('clients', id, mayOpen('clients', id), { tab }) : 'Self-registered clients');

/** @param {string} name */
export const teamLink = (name) => named('teams', name, mayOpenTeam(name));

/** @param {string} name */
export const groupLink = (name) => named('groups', name, may('configuration'));

/** @param {string} name */
export const userLink = (name) => named('users', name, may('users'));

/** Returns nodes with commas between them. @param {import('./dom.js').Child[]} nodes */
export const joined = (nodes) => nodes.flatMap((node, at) => (at ? [', ', node] : [node]));
