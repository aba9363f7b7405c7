// @ts-check
// Reads and changes the identity providers of a realm.
import { act, ask, noneIf, path } from '../api.js';
import { field, h } from '../dom.js';
import { idInput, part, picker, rows, text } from '../fields.js';

export const SERVICE = 'SocialIdentityProviders';
export const PROVIDERS = `realm-config/services/${SERVICE}`;

/** The shipped journey that the button of a provider starts. */
export const JOURNEY = 'ProviderLogin';

/** @returns {Promise<any[]>} */
export const readProviders = async () => (await act(PROVIDERS, 'nextdescendents').catch(noneIf(404)))?.result ?? [];

/** @param {any} provider */
export const placeOf = ({ _id, _type }) => path(`${PROVIDERS}/${_type._id}`, _id);

/** Changes some settings of a provider. @param {any} provider @param {object} changes */
export async function changeProvider(provider, changes) {
  const { data } = await ask(placeOf(provider));

  await ask(placeOf(provider), { method: 'PUT', body: { ...data, ...changes }, revision: data._rev });
}

/** A mapping is stored as `VALUE=GROUP`, and only the value may contain `=`. @param {string} [mapping] */
function mappingRow(mapping = '=') {
  const end = mapping.lastIndexOf('=');
  const value = idInput(mapping.slice(0, end), { required: true });
  const group = Object.assign(picker('groups', mapping.slice(end + 1)), { required: true });

  return part(h('div.cells', field('Value of the claim', value), field('Group', group)), () => `${value.value.trim()}=${group.value.trim()}`);
}

/** @param {{ groupsClaim?: string, groupMappings?: string[] }} provider */
export const groupFields = ({ groupsClaim = '', groupMappings = [] }) => ({
  groupsClaim: text('Groups claim', idInput(groupsClaim ?? '', { placeholder: 'groups' }), 'Optional. Each login then updates the user’s groups.'),
  groupMappings: rows({ title: 'Group mappings', noun: 'Mapping' }, groupMappings ?? [], mappingRow),
});
