// @ts-check
// The service map: the whole realm by team, and each service with its callers.
import { parameter, to } from '../address.js';
import { h, link } from '../dom.js';
import { restrictionBanner } from '../restrictions/banner.js';
import { restrictionsInForce } from '../restrictions/marks.js';
import { mayCreate } from '../rights.js';
import { pageTabs } from '../tabs.js';
import { teamsOf } from '../teams/owners.js';
import { load } from './load.js';
import { byService } from './service.js';
import { byTeam } from './teams.js';

/** @returns {Promise<import('../main.js').Screen>} */
export async function serviceMap() {
  const loaded = await load();
  const { apis, onlyOwned } = loaded;

  const head = {
    title: 'Service map',
    hint: onlyOwned ? 'The map has only the callers of your APIs, and the calls of your clients.' : 'Who may call whom',
  };
  if (apis.length === 0) {
    return { ...head, content: [h('p.sheet.none', 'No API yet. ', mayCreate('apis') && link('Declare one', to(['new-api'])))] };
  }

  const hasTeams = apis.some((api) => teamsOf(api).length > 0);
  const isAboutService = ['service', 'unused', 'hours'].some(parameter);
  const tabs = pageTabs([
    { id: 'teams', title: 'By team', content: () => byTeam(apis) },
    { id: 'services', title: 'By service', content: () => byService(loaded) },
  ], hasTeams && !isAboutService ? 'teams' : 'services');

  return { ...head, content: [restrictionBanner(restrictionsInForce()), tabs.element] };
}
