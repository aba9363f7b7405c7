// @ts-check
// The data of the service map. It takes at most three requests, however many services there are.
import { path, query } from '../api.js';
import { readUsage } from '../apis/grants.js';

/** @typedef {Pick<import('../apis/rules.js').Api, 'name' | 'access' | 'scopes' | 'enforcement' | 'owners'> & { isForeign?: boolean }} Mapped */

/**
 * Adds the APIs of other teams, with only the rules and the usage of the user's own clients.
 * @param {Mapped[]} apis @param {any} usage @param {import('../clients/access.js').ClientAccess[]} clients
 */
function addForeign(apis, usage, clients) {
  for (const { _id: client, apis: called } of clients) {
    for (const { name, teams, rules, since, grants, calls } of called) {
      let api = apis.find((one) => one.name === name);
      if (!api) {
        api = { name, access: [], scopes: {}, owners: teams.map((team) => ({ team })), isForeign: true };
        apis.push(api);
        usage.apis = { ...usage.apis, [name]: { since, grants: [], calls: [] } };
      }
      if (!api.isForeign) continue;

      api.access.push(...rules);
      for (const { scope } of grants) api.scopes[scope] = '';
      usage.apis[name].grants.push(...grants.map((grant) => ({ ...grant, client })));
      usage.apis[name].calls.push({ client, count: calls });
    }
  }
}

/** @returns {Promise<{ apis: Mapped[], usage: any, onlyOwned?: boolean }>} */
export async function load() {
  const [{ result: apis, onlyOwned }, usage] = await Promise.all([query('apis'), readUsage(path('api-usage'))]);
  if (onlyOwned) addForeign(apis, usage, (await query('client-access')).result);
  return { apis, usage, onlyOwned };
}
