// @ts-check
// Marks for the access rules that restrictions stop. The server reports them with the caller's rights, for each screen.
import { h } from '../dom.js';
import { badge } from '../page.js';
import { caller } from '../rights.js';

/** The restrictions in force for the APIs and clients that the user may read. */
export const restrictionsInForce = () => caller().restrictions ?? [];

/** @param {string} api */
export const restrictionsAt = (api) => restrictionsInForce().filter(({ apis }) => Object.hasOwn(apis, api));

/** Returns the names of the restrictions that stop a client's rules at an API. @param {string} api @param {string} [client] */
export const stoppedBy = (api, client = '') => restrictionsAt(api).filter(({ apis }) => apis[api]?.includes(client)).map(({ name }) => name);

/** @param {string} api @param {string} [client] */
export const isStopped = (api, client) => stoppedBy(api, client).length > 0;

/** Returns the mark for a rule that grants nothing now; `false` for any other. @param {string} api @param {string} [client] */
export const restrictionMark = (api, client) => isStopped(api, client)
  && h('div', badge('no', 'Restricted'), h('span.hint', ` by ${stoppedBy(api, client).join(', ')}`));
