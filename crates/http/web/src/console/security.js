// @ts-check
// Unsafe settings of the cluster and its realms, as `quorate doctor` lists them.
import { to } from './address.js';
import { ask, path } from './api.js';
import { h, link, message } from './dom.js';

/** @param {{ setting: string, realm: string | null, risk: string, fix: string }} finding */
const item = ({ setting, realm, risk, fix }) => h('li.sheet.detail',
  h('h2.id', setting),
  h('p.hint', realm ? link(`Realm ${realm}`, to([], { realm })) : 'Setting of the node'),
  h('p', risk),
  h('p', h('b', 'Fix: '), fix));

/** @returns {Promise<import('./main.js').Screen>} */
export async function security() {
  const { findings } = (await ask(path('global-config/security-review'))).data;
  return {
    title: 'Security review',
    hint: 'Node settings are those of the node that responded.',
    content: [findings.length > 0 ? h('ul.tasks', findings.map(item)) : message('yes', 'No unsafe setting was found.')],
  };
}
