// @ts-check
// What the user may do in the realm of the screen, as the server reports it. The menu, the tasks and the buttons follow
// it. The server checks every request anyway.
import { ask, path } from './api.js';

/** @typedef {'configuration' | 'users' | 'agents' | 'apis' | 'policies' | 'applications' | 'resourceTypes' | 'realms' | 'cluster'} Area */
/** @typedef {'read' | 'modify' | 'explain' | 'support'} Right */
/** @typedef {'apis' | 'clients'} Ownable */
/**
 * @typedef {object} Caller
 * @property {string} name
 * @property {string} realm of the login
 * @property {Partial<Record<Area, Right[]>>} rights
 * @property {string[]} teams
 * @property {Record<Ownable, string[]>} owns
 * @property {import('./restrictions/banner.js').InForce[]} [restrictions]
 * @property {string} [baseUrl] public URL of the realm; a node of an earlier release does not report it
 */

/** @type {Record<Ownable, Area>} */
const AREAS_OF_OWNABLES = { apis: 'apis', clients: 'agents' };

/** Areas by the path of a resource. All other resources are configuration. @type {[RegExp, Area][]} */
const AREAS = [
  [/^(global-config\/)?realms\b/, 'realms'],
  [/^(global-|node-designer)/, 'cluster'],
  [/^users\b/, 'users'],
  [/^realm-config\/agents\b/, 'agents'],
  [/^(apis|restrictions)\b/, 'apis'],
  [/^policies\b/, 'policies'],
  [/^applications\b/, 'applications'],
  [/^resourcetypes\b/, 'resourceTypes'],
];

/** @type {Caller} */
let current = { name: '', realm: '/', rights: {}, teams: [], owns: { apis: [], clients: [] } };

export const caller = () => current;

/** Asks the server for the rights in the realm of the screen. Pass the result to `useRights`. @returns {Promise<Caller>} */
export const readRights = async () => (await ask(path('serverinfo/caller'))).data;

/** @param {Caller} reported */
export function useRights(reported) {
  current = reported;
}

/** Whether a privilege gives a right for a whole area. @param {Area} area @param {Right} [right] */
export const may = (area, right = 'read') => current.rights[area]?.includes(right) ?? false;

export const administers = () => may('configuration', 'modify');

/** Whether the user may lock and unlock users, and reset their passwords, sessions and second factors. */
export const helpsUsers = () => may('users', 'support') || may('users', 'modify');

/** Whether the user is in a team, or owns something. */
export const isOwner = () => current.teams.length + current.owns.apis.length + current.owns.clients.length > 0;

/** @param {Ownable} kind */
export const mayList = (kind) => may(AREAS_OF_OWNABLES[kind]) || isOwner();

/** @param {Ownable} kind */
export const mayCreate = (kind) => may(AREAS_OF_OWNABLES[kind], 'modify') || current.teams.length > 0;

/** @param {Ownable} kind @param {string} name */
export const mayOpen = (kind, name) => may(AREAS_OF_OWNABLES[kind]) || current.owns[kind].includes(name);

/** @param {Ownable} kind @param {string} name */
export const mayChange = (kind, name) => may(AREAS_OF_OWNABLES[kind], 'modify') || current.owns[kind].includes(name);

/** @param {string} team */
export const mayOpenTeam = (team) => may('configuration') || current.teams.includes(team);

export const mayRequestAccess = () => (may('agents', 'modify') && may('apis', 'modify')) || current.owns.clients.length > 0;

/** @param {string} resource its path below the realm */
export const areaOf = (resource) => AREAS.find(([pattern]) => pattern.test(resource))?.[1] ?? 'configuration';

/** Whether the user may change an object of any collection, or settings. @param {string} resource @param {string} [id] */
export function mayWrite(resource, id = '') {
  if (resource === 'apis') return mayChange('apis', id);
  if (resource === 'realm-config/agents/OAuth2Client') return mayChange('clients', id);
  return may(areaOf(resource), 'modify');
}
