// @ts-check
// The audit trail of a realm, by object, person and time. The conditions are part of the address.
import { go, parameter, to } from '../address.js';
import { field, h, select, submitted } from '../dom.js';
import { events } from './events.js';

/** @type {[string, string][]} */
const TOPICS = [
  ['config', 'Configuration'],
  ['activity', 'Users, groups, sessions'],
  ['authentication', 'Sign-ins'],
  ['access', 'Requests'],
];

/** @returns {import('../main.js').Screen} */
export function audit() {
  const input = (/** @type {string} */ name, type = 'text') => h('input', { name, type, value: parameter(name) });
  const text = (/** @type {string} */ name) => parameter(name) || null;
  const time = (/** @type {string} */ name) => new Date(parameter(name)).toJSON();
  const topic = select(parameter('topic'), TOPICS, { name: 'topic' });
  const find = () => go(to(['audit'], Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, `${value}`.trim()]))));
  /** @type {HTMLFormElement} */
  const form = h('form.sheet.ask', { onsubmit: submitted(find) },
    field('About', topic),
    field('Object', input('object')),
    field('User', input('person')),
    field('From', input('from', 'datetime-local')),
    field('Until', input('to', 'datetime-local')),
    h('button.main', 'Search'));
  const conditions = { topics: [topic.value], object: text('object'), person: text('person'), from: time('from'), to: time('to') };
  const off = topic.value === 'access' ? ' Requests are not recorded unless the setting audit.topics has access.' : '';
  return { title: 'Audit log', content: [form, events('Newest first', conditions, `No such event is recorded.${off}`)] };
}
