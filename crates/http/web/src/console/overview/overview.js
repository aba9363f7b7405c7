// @ts-check
// The overview of the realm's APIs. An owner gets the same screen, with the APIs and clients of its teams.
import { to } from '../address.js';
import { ask, path, query } from '../api.js';
import { isUnchecked, readUsage, usageWarning } from '../apis/grants.js';
import { h, link } from '../dom.js';
import { figures, later } from '../page.js';
import { restrictionBanner } from '../restrictions/banner.js';
import { restrictionsInForce } from '../restrictions/marks.js';
import { administers, caller, may, mayCreate, mayRequestAccess } from '../rights.js';
import { deniedClients, deniedScopes, expiring, mostDenied, pending, reporting, unchecked } from './attention.js';
import { checkFigures, checksCard, readChecks } from './checks.js';
import { firstApi } from './first-api.js';
import { healthCards } from './health.js';
import { commonTasks, firstSteps } from './tasks.js';

/** @typedef {import('../apis/rules.js').Api} Api */
/** @typedef {import('../clients/access.js').ClientAccess} ClientAccess */

/** Returns the rules of these APIs, and those that other APIs have for these clients. @param {Api[]} apis @param {ClientAccess[]} clients */
function rulesOf(apis, clients) {
  const names = new Set(apis.map(({ name }) => name));
  const foreign = clients.flatMap((client) => client.apis).filter(({ name }) => !names.has(name));

  return [
    ...apis.flatMap(({ name, access }) => access.map((rule) => ({ ...rule, api: name }))),
    ...foreign.flatMap(({ name, rules }) => rules.map((rule) => ({ ...rule, api: name }))),
  ];
}

/** @param {Api[]} apis @param {boolean} onlyOwned */
async function activity(apis, onlyOwned) {
  const [checks, usage, requests, clients] = await Promise.all([
    readChecks('day'),
    readUsage(path('api-usage')),
    query('access-requests', { filter: 'status eq "pending"' }),
    onlyOwned ? query('client-access') : { result: [] },
  ]);
  const inReportMode = apis.filter(({ enforcement }) => enforcement);
  const withoutChecks = apis.filter(({ name }) => isUnchecked(usage, name));

  const isStarting = apis.length <= 1 && withoutChecks.length === apis.length && mayCreate('apis');
  const steps = isStarting && await firstApi(apis[0] && (await ask(path('apis', apis[0].name))).data);

  // An owner without an API still has clients, with their denials and requests.
  if (steps && apis.length === 0 && !onlyOwned) return [steps, administers() && firstSteps(), h('div.cards.filled', healthCards())];

  return [
    steps,
    figures([
      ...checkFigures(checks),
      { label: 'APIs in report mode', value: inReportMode.length, hint: `of ${apis.length}`, tone: 'warn', address: to(['apis'], { mode: 'report' }) },
      { label: 'Pending requests', value: requests.result.length, hint: 'For access to an API', tone: 'warn', address: to(['access-requests']) },
    ]),
    usageWarning(usage),
    h('div.two.wide-first.level', checksCard(), mostDenied(checks)),
    h('div.cards.filled',
      reporting(inReportMode, usage.apis ?? {}),
      !steps && unchecked(withoutChecks),
      pending(requests.result),
      expiring(rulesOf(apis, clients.result)),
      onlyOwned && deniedClients(clients.result),
      usage.apis && deniedScopes(usage.apis),
      healthCards()),
  ];
}

async function teamsInWords() {
  const { result } = await query('teams', { fields: 'name,prefix' });
  return result.map(({ name, prefix }) => `Team ${name}: names begin with ${prefix}`).join('. ');
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function overview() {
  const isMember = !may('apis') && caller().teams.length > 0;
  const [{ result: apis, onlyOwned = false }, teams] = await Promise.all([
    query('apis', { fields: 'name,access,enforcement' }),
    isMember && teamsInWords(),
  ]);

  return {
    title: 'Overview',
    hint: teams || (onlyOwned ? 'Your APIs and clients' : 'Who calls the APIs of this realm, and what needs your attention'),
    actions: [
      onlyOwned && mayRequestAccess() && link('Request access', to(['new-access-request']), 'button'),
      mayCreate('apis') && link('New API', to(['new-api']), 'button main'),
    ],
    content: [restrictionBanner(restrictionsInForce()), later(() => activity(apis, onlyOwned)), commonTasks()],
  };
}
