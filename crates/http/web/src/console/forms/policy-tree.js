// @ts-check
// Editors for the subject and the condition of a policy. Both are trees of AND, OR and NOT.
import { realm } from '../address.js';
import { control, oneOf } from '../controls.js';
import { field, fill, h, select } from '../dom.js';
import { members, part, picker, rows } from '../fields.js';
import { reference } from '../references.js';
import { isEmpty } from '../schema.js';
import { LINES } from './schema.js';

/** @typedef {import('../fields.js').Part} Part */
/** @typedef {(value: any, name: string) => Part} Editor */
/** @typedef {Record<string, [string, Record<string, Editor>?]>} Types title and members of each type */

/** @param {string} label @param {import('../schema.js').Schema} [schema] @returns {Editor} */
const setting = (label, schema = {}) => (value, name) => {
  const { input, read } = reference(name, value) ?? control(schema, value, label);
  return part(field(label, input, schema.description), () => (isEmpty(read()) && read() !== false ? undefined : read()));
};

/** A user or group, stored as its universal ID. @param {string} [stored] */
function identity(stored) {
  const escaped = (/** @type {string} */ text) => text.replace(/[,+"\\<>;=]/g, '\\$&');
  const levels = realm().split('/').filter(Boolean).reverse().map((level) => `o=${escaped(level)},`).join('');
  const [, id = stored ?? '', type = 'group'] = /^id=((?:\\.|[^,])*),ou=(user|group),/.exec(stored ?? '') ?? [];
  const name = id.replace(/\\(.)/g, '$1');
  const kind = select(type, [['group', 'Group'], ['user', 'User']]);
  const input = picker(() => `${kind.value}s`, name);
  return part(h('div.cells', field('Kind', kind), field('User or group name', input)), () =>
    (stored && input.value === name && kind.value === type
      ? stored
      : `id=${escaped(input.value.trim())},ou=${kind.value},${levels && `${levels}ou=services,`}ou=am-config`));
}

/** @type {Editor} */
const identities = (values) => rows({ title: 'Users and groups', noun: 'User or group' }, values ?? [undefined], identity);

/** @type {Types} */
const SUBJECTS = {
  '': ['Not set'],
  JwtClaim: ['A client or claim', {
    claimName: setting('Claim', { description: 'subject is the client ID or user name' }),
    claimValue: setting('Claim value'),
  }],
  Identity: ['Users and groups', { subjectValues: identities }],
  AuthenticatedUsers: ['All authenticated users'],
  NONE: ['Nobody'],
};

const ADDRESSES = { startIp: setting('First address'), endIp: setting('Last address'), dnsName: setting('Host names', LINES) };
const LEVEL = { authLevel: setting('Level', { type: 'integer' }) };
const DAY = { enum: ['', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] };

/** @type {Types} */
const CONDITIONS = {
  '': ['No condition'],
  AMIdentityMembership: ['Group membership', { amIdentityName: identities }],
  AuthLevel: ['Minimum authentication level', LEVEL],
  LEAuthLevel: ['Maximum authentication level', LEVEL],
  AuthenticateToService: ['Signed in with a journey', { authenticateToService: setting('Journey') }],
  IPv4: ['IPv4 address', ADDRESSES],
  IPv6: ['IPv6 address', ADDRESSES],
  SimpleTime: ['Day and time', {
    startTime: setting('From (HH:MM)'),
    endTime: setting('Until (HH:MM)'),
    startDay: setting('First day', DAY),
    endDay: setting('Last day', DAY),
    startDate: setting('From (YYYY:MM:DD)'),
    endDate: setting('Until (YYYY:MM:DD)'),
    enforcementTimeZone: setting('Time zone'),
  }],
  OAuth2Scope: ['OAuth 2.0 scopes', { requiredScopes: setting('Required scopes', LINES) }],
  LDAPFilter: ['User attributes', { ldapFilter: setting('LDAP filter') }],
  Script: ['Script', { scriptId: setting('Script') }],
};

/** @param {string} noun @param {Types} leaves @returns {(stored: any) => Part} */
function tree(noun, leaves) {
  const member = noun.toLowerCase();
  /** @type {Record<string, Editor>} */
  const several = { [`${member}s`]: (values) => rows({ title: `${noun}s`, noun }, values ?? [], node) };
  /** @type {Types} */
  const types = { ...leaves, AND: ['All of', several], OR: ['Any of', several], NOT: ['Not', { [member]: node }] };
  const titles = Object.fromEntries(Object.entries(types).map(([type, [title]]) => [type, title]));

  /** @param {any} stored @returns {Part} */
  function node(stored) {
    const [{ input }, body] = [oneOf(titles)(stored?.type), h('div')];
    let value = stored;
    let fields = draw();
    // Members without a control keep their values.
    const read = () => (value?.type ? { ...value, ...fields.read('', new Map()) } : null);
    function draw() {
      const editors = Object.entries(types[input.value]?.[1] ?? {});
      const drawn = members('div.cells', Object.fromEntries(editors.map(([name, edit]) => [name, edit(value?.[name], name)])));
      fill(body, input.value in types ? drawn.element : h('p.hint', 'Edit this type in the JSON view.'));
      return drawn;
    }
    input.addEventListener('change', () => {
      const [former, type] = [read(), input.value];
      // A combination starts with what was there.
      if (type === 'NOT') value = { type, [member]: former };
      else if (types[type]?.[1] === several) value = { type, [`${member}s`]: former?.[`${member}s`] ?? [former] };
      else value = type === stored?.type ? stored : { type };
      fields = draw();
    });
    return part(h('div.stack.tree', field(`${noun} type`, input), body), read);
  }
  return node;
}

export const subjectTree = tree('Subject', SUBJECTS);
export const conditionTree = tree('Condition', CONDITIONS);
