// @ts-check
// What a client may call, and which workloads may authenticate as it.
import { to } from '../address.js';
import { noneIf, query } from '../api.js';
import { actsFor } from '../apis/rules.js';
import { attempt, facts, fill, h, link, tags } from '../dom.js';
import { asText } from '../fields.js';

/**
 * A section that is filled from a collection, which may need a privilege that the user lacks.
 * @param {string} title
 * @param {string} collection
 * @param {string} privilege
 * @param {(objects: any[]) => import('../dom.js').Child[]} show
 */
function section(title, collection, privilege, show) {
  const body = h('div');
  attempt(body, async () => {
    const page = await query(collection).catch(noneIf(403));
    fill(body, page ? show(page.result) : h('p.hint', `To see this, you need the privilege ${privilege}.`));
  })();
  return h('section.stack.close', { 'aria-label': title }, h('h3', title), body);
}

/** @param {string} id of the client */
export const callableApis = (id) => section('What it may call', 'apis', 'PolicyAdmin', (apis) => {
  const items = apis.flatMap((/** @type {import('../apis/rules.js').Api} */ { name, access }) =>
    access.filter(({ client }) => client === id).map((rule) =>
      h('li', h('span', link(name, to(['apis', name]), 'id'), ` for ${actsFor(rule)}`), h('span', tags(rule.scopes)))));
  const isApi = apis.some(({ name }) => name === id);
  return [
    items.length ? h('ul.items', items) : h('p.hint', 'No access rule names this client.'),
    isApi && h('p', 'It stands for ', link(`the API ${id}`, to(['apis', id])), ', and may introspect its tokens.'),
    (isApi || items.length > 0) && h('p', link('Show on the service map', to(['service-map'], { service: id }))),
  ];
});

/** @param {string} id of the client */
export const workloadBindings = (id) => section('Workload bindings', 'workload-issuers', 'RealmAdmin', (issuers) => {
  const items = issuers.flatMap(({ _id, clients }) => /** @type {import('../workloads.js').Binding[]} */ (clients)
    .filter(({ client }) => client === id)
    .map(({ claims }) => h('li', link(_id, to(['workload-issuers', _id]), 'id'),
      facts(Object.entries(claims).map(([name, value]) => [name, h('span.id', asText(value))])))));
  const none = h('p.hint', 'None. With a ', link('workload issuer', to(['workload-issuers'])), ', it needs no secret.');
  return [items.length ? h('ul.items', items) : none];
});
