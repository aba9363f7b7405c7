// @ts-check
// What the server knows of files for `quorate apply`: the defaults of new objects, and an object's text in a file.
import { act, ask, path, Refused } from './api.js';

/** @typedef {{ public: boolean, grantTypes: string[], scopes: string[] }} ClientType */
/**
 * @typedef {object} Defaults
 * @property {Partial<import('./apis/rules.js').Api>} apiDefaults
 * @property {{ ownKeys?: boolean }} realmDefaults
 * @property {Record<string, ClientType>} clientTypes
 */

export const FILES = 'realm-config/files';

/** Sections of a file, by collection. @type {Record<string, string>} */
const SECTIONS = {
  'apis': 'apis',
  'groups': 'groups',
  'realm-config/agents/OAuth2Client': 'clients',
  'restrictions': 'restrictions',
  'teams': 'teams',
  'workload-issuers': 'workloadIssuers',
};

/** Matches the first line of a field, of an object or of a section. Further lines are indented more, or are list entries. */
const FIRST_LINE = /^ {0,4}[^\s-]/;

/** @returns {Promise<Defaults>} */
export const readDefaults = async () => (await ask(path(FILES))).data;

/**
 * Returns a complete file that declares an object.
 * @param {string} collection @param {string} name @param {object} object
 * @returns {Promise<string>}
 */
export const fileOf = async (collection, name, object) => (await act(FILES, 'format', { section: SECTIONS[collection], name, object })).text;

/** Returns the lines of a file from its section on, grouped by the key that they belong to. @param {string} file */
function linesByKey(file) {
  const lines = file.split('\n').filter((line) => !/^(version:|realm:|\s*#|\s*$)/.test(line));

  /** @type {Map<string, string[]>} */
  const groups = new Map();
  let key = '';
  for (const line of lines) {
    if (FIRST_LINE.test(line)) key = line.replace(/:( .*)?$/, '');
    groups.set(key, [...groups.get(key) ?? [], line]);
  }
  return groups;
}

/** Compares the lines of a field. The line before a change shows its position. @param {string[]} before @param {string[]} after */
function changedLines(before = [], after = []) {
  const shorter = Math.min(before.length, after.length);

  let start = 0;
  while (start < shorter && before[start] === after[start]) start++;
  if (start === before.length && start === after.length) return [];

  let end = 0;
  while (start + end < shorter && before.at(-end - 1) === after.at(-end - 1)) end++;

  const context = before.slice(0, start);
  if (start > 3) context.splice(1, start - 2, '      # …');

  return [
    ...context.map((line) => `  ${line}`),
    ...before.slice(start, before.length - end).map((line) => `- ${line}`),
    ...after.slice(start, after.length - end).map((line) => `+ ${line}`),
  ];
}

/** Returns the changed lines, below those of the section and the object. @param {string} before @param {string} after */
function diffOf(before, after) {
  const former = linesByKey(before);
  const next = linesByKey(after);

  const changes = [...new Set([...former.keys(), ...next.keys()])].map((key) => ({ key, lines: changedLines(former.get(key), next.get(key)) }));
  if (changes.every(({ lines }) => lines.length === 0)) return [];

  return changes.flatMap(({ key, lines }) => (lines.length > 0 || key.startsWith('    ') ? lines : [`  ${former.get(key)}`]));
}

/**
 * Returns an update as a diff of the object's file. It is empty if no field of the file changes, or if the server cannot tell.
 * @param {string} collection @param {string} id @param {object} before @param {object} after
 */
export async function fileDiff(collection, id, before, after) {
  if (!SECTIONS[collection]) return [];

  try {
    return diffOf(...await Promise.all([fileOf(collection, id, before), fileOf(collection, id, after)]));
  } catch (error) {
    // The write itself reports what is wrong with the object.
    if (error instanceof Refused) return [];
    throw error;
  }
}
