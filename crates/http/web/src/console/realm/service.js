// @ts-check
// Services of the realm, for the screens that show only some of their settings.
import { ask, noneIf, path } from '../api.js';

/** @param {string} name */
export const servicePath = (name) => path(`realm-config/services/${name}`);

/** Returns the settings; none if the realm does not have the service. @param {string} name @returns {Promise<any>} */
export const readService = async (name) => (await ask(servicePath(name)).catch(noneIf(404)))?.data ?? {};

/** Changes some settings, and creates the service if necessary. @param {string} name @param {Record<string, any>} changes */
export async function writeService(name, changes) {
  const { _rev, ...stored } = await readService(name);
  await ask(servicePath(name), { method: 'PUT', body: { ...stored, ...changes }, revision: _rev });
}
