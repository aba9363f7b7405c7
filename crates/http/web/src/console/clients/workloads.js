// @ts-check
// The workloads that may authenticate as a client.
import { to } from '../address.js';
import { query } from '../api.js';
import { h, link } from '../dom.js';
import { card, nothing } from '../page.js';
import { may } from '../rights.js';
import { workloadList } from '../teams/owners.js';

const HEADING = { title: 'Workload bindings', hint: 'A workload authenticates with a token of its platform, and needs no secret.' };

/** @param {string} name */
const issuerLink = (name) => link(name, to(['workload-issuers', name]), 'name');

/** @param {string} id of the client @param {import('../teams/owners.js').Workload[]} [own] its field `workloads` */
export async function workloadBindings(id, own = []) {
  if (!may('configuration')) {
    return card(HEADING,
      own.length > 0 ? workloadList(own) : nothing('The client has no workloads of its own.'),
      nothing('Bindings that an administrator has made in a workload issuer are not shown.'));
  }

  /** @type {{ _id: string, clients: import('../workloads.js').Binding[] }[]} */
  const issuers = (await query('workload-issuers')).result;
  const bound = issuers.flatMap(({ _id, clients }) => clients.filter(({ client }) => client === id).map(({ claims }) => ({ issuer: _id, claims })));

  return card(HEADING,
    bound.length > 0 && workloadList(bound, issuerLink),
    own.length > 0 && h('div', nothing('In the client’s own workloads:'), workloadList(own, issuerLink)),
    bound.length + own.length === 0 && h('p.hint', 'None. See the ', link('workload issuers', to(['workload-issuers'])), '.'));
}
