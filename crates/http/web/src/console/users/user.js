// @ts-check
// One user, with everything that a help desk is asked for.
import { refresh, to } from '../address.js';
import { ask, path } from '../api.js';
import { inWords } from '../audit/events.js';
import { deleting } from '../delete.js';
import { attempt, button, day, fill, h, link, message, moment, problem } from '../dom.js';
import { LOCK, LOCK_PROTECTED, NEW_PASSWORD, removed } from '../effects.js';
import { clientLink } from '../links.js';
import { list } from '../list.js';
import { notice } from '../notice.js';
import { badge, figures } from '../page.js';
import { readProvisioning } from '../realm/provisioning.js';
import { administers, helpsUsers, may } from '../rights.js';
import { newSecret, shownOnce } from '../secret.js';
import { pageTabs } from '../tabs.js';
import { groupList, reach, readMemberships } from './access.js';
import { applications, factors } from './holdings.js';
import { isActive, profile, state, text } from './profile.js';
import { sessionsTable } from './sessions.js';

/** @typedef {{ failures: { time: string, reason?: string, address?: string }[], hasMore?: boolean, complete?: boolean, error?: Error }} Failures */
/** @typedef {{ lockedUntil: string | null, pausedUntil: string | null, isProtected?: boolean, canLock?: boolean, signsInUpstream?: boolean, scimClient?: string }} Limits */

/** The page is needed also while the audit trail cannot be read. @param {string} name @returns {Promise<Failures>} */
const readFailures = (name) => ask(path('realm-audit/failed-logins', name)).then(({ data }) => data, (error) => ({ failures: [], error }));

/** Pauses are by address, so the failed logins tell which to ask about. @param {string} name @param {Failures} failed @returns {Promise<Limits>} */
async function readLimits(name, { failures }) {
  const addresses = [...new Set(failures.flatMap(({ address }) => address ?? []))];
  return (await ask(path('users', name), { query: { _action: 'lockout' }, body: { addresses } })).data;
}

/** Returns the sources of the blocks that *Unlock* does not lift, such as `scim:entra`. @param {any} user @returns {Promise<string[]>} */
async function readForeignBlocks({ blockedBy = [] }) {
  const foreign = blockedBy.filter((/** @type {string} */ source) => /^(scim|directory):/.test(source));
  if (foreign.length === 0 || !may('configuration')) return foreign;

  // The block of a source that no longer exists can be lifted.
  const { clients, directories } = await readProvisioning();
  const existing = [...clients.map(({ id }) => `scim:${id}`), ...directories.map(({ id }) => `directory:${id}`)];
  return foreign.filter((/** @type {string} */ source) => existing.includes(source));
}

/** @type {Record<string, string>} */
const SOURCES = {
  administrator: 'an administrator or the help desk',
  lockout: 'the account lockout',
  import: 'an import',
  unknown: 'a source that is not recorded',
};

/** @param {string[]} sources of blocks */
const sourceNames = (sources) => sources
  .map((source) => SOURCES[source] ?? source.replace(/^scim:/, 'the SCIM client ').replace(/^directory:/, 'the directory '))
  .join(' and ');

/** @param {Failures} failed */
const failureList = ({ failures, hasMore, complete, error }) => list({
  title: 'Failed sign-ins',
  card: {
    hint: hasMore && `The latest ${failures.length}`,
    notes: [error ? problem(error) : !complete && message('warn', 'Some may be missing: the audit trail of a node could not be searched in full.')],
  },
  rows: failures,
  size: 5,
  empty: error ? 'Unknown.' : 'None is recorded.',
  columns: [
    { title: 'When', cell: ({ time }) => moment(time) },
    { title: 'Result', cell: ({ reason }) => [h('span.mark.no', 'Refused'), `: ${inWords(reason ?? 'login failed')}`] },
    { title: 'Address', cell: ({ address }) => h('span.id', address) },
  ],
}).element;

/**
 * The buttons of a help desk.
 * @param {string} name @param {{ isOpen: boolean, canUnlock: boolean, blocks: string[] }} account @param {Limits} limits @param {HTMLElement} said
 */
function helpActions(name, { isOpen, canUnlock, blocks }, { pausedUntil, isProtected, signsInUpstream }, said) {
  const place = path('users', name);

  // Only these attributes are written, so no other change is lost, and the user's own attempts are no conflict.
  /** @param {object} body @param {import('../confirm.js').Question} [confirm] */
  const change = (body, confirm) => ask(place, { method: 'PUT', body, revision: '*', confirm });

  async function lock() {
    await change({ inetUserStatus: ['Inactive'] }, { title: `Lock ${name}?`, effects: [isProtected ? LOCK_PROTECTED : LOCK], action: 'Lock' });
    notice(`${name} is locked: every session and token ended.`);
    refresh();
  }

  async function unlock() {
    await ask(place, { query: { _action: 'unlock' }, body: {} });

    // A block that the page did not show was set by somebody else in the meantime.
    const { data: current } = await ask(place);
    const hasNewBlock = removed(current.blockedBy, blocks).length > 0;
    if (!isActive(current) && !hasNewBlock) await ask(place, { method: 'PUT', body: { inetUserStatus: ['Active'] }, revision: current._rev ?? '*' });

    const { data: user } = await ask(place);
    if (hasNewBlock) notice(`${name} was locked again after this page was loaded, and still cannot sign in.`);
    else if (isActive(user)) notice(`${name} can sign in again${pausedUntil ? ' when the pause is over' : ''}.`);
    else notice(`The lock is lifted, but ${name} still cannot sign in.`);
    refresh();
  }

  async function renew() {
    const password = newSecret().slice(0, 16);
    const confirm = { title: `Replace the password of ${name}?`, effects: [NEW_PASSWORD], action: 'Create new password' };

    await change({ userpassword: password, pwdReset: 'true' }, confirm);
    fill(said, shownOnce(`The new password of ${name}`, password));
  }

  async function invite() {
    const { data } = await ask(place, { query: { _action: 'invite' }, body: {} });
    fill(said, message('yes', `A link for setting a password is on its way to ${data.sentTo}.`));
  }

  const givesPassword = !isProtected && (!signsInUpstream || administers());
  return [
    isOpen && button('Lock', attempt(said, lock)),
    canUnlock && !isProtected && button('Unlock', attempt(said, unlock), { class: 'main' }),
    givesPassword && button('New password', attempt(said, renew)),
    givesPassword && button('Send a password link', attempt(said, invite)),
  ];
}

/** @param {Limits} limits @param {string[]} blocks @param {string[]} foreignBlocks */
const remarks = ({ lockedUntil, pausedUntil, isProtected, canLock, signsInUpstream, scimClient }, blocks, foreignBlocks) => [
  blocks.length > foreignBlocks.length && message('warn', `Locked by ${sourceNames(removed(blocks, foreignBlocks))}.`),
  lockedUntil && message('warn', `Too many failed sign-ins have locked the account. This lockout ends by itself on ${moment(lockedUntil)}.`),
  foreignBlocks.length > 0 && message('warn', `Blocked by ${sourceNames(foreignBlocks)}. Activate the user there. `,
    'If that source no longer exists, an administrator can unlock the user.'),
  pausedUntil && message('warn', `After too many wrong attempts, until ${moment(pausedUntil)}, logins are paused. This ends by itself.`),
  isProtected && helpsUsers() && message('note', canLock
    ? 'This user has rights that you lack, so you can only lock the account and end its sessions.'
    : 'You cannot change this account: it is your own, or has rights that you lack. Ask an administrator.'),
  signsInUpstream && message('note', 'This user has no password here, and signs in only through the identity provider or directory.'),
  scimClient && message('note', 'The SCIM client ', clientLink(scimClient), ' manages this user. Make changes at the identity provider, or it may undo them.'),
];

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
export async function userPage(name) {
  const { data: user } = await ask(path('users', name));
  const [failed, memberships] = await Promise.all([readFailures(name), readMemberships(name)]);
  const [limits, foreignBlocks] = await Promise.all([readLimits(name, failed), readForeignBlocks(user)]);

  const { lockedUntil, isProtected, canLock, scimClient } = limits;
  const blocks = user.blockedBy ?? [];
  const isOpen = isActive(user) && !lockedUntil;
  const hasOnlyForeignBlocks = foreignBlocks.length > 0 && foreignBlocks.length === blocks.length;
  const canUnlock = Boolean(lockedUntil) || (!isOpen && !hasOnlyForeignBlocks);
  const mayHelp = helpsUsers() && !isProtected;
  const mayLock = mayHelp || Boolean(canLock);
  const mayEdit = may('users', 'modify') && !isProtected;
  const said = h('div');

  async function overview() {
    const [second, held, sessions] = await Promise.all([factors(name, mayHelp), applications(name, mayHelp), sessionsTable(name, mayLock).catch(problem)]);
    return [h('div.two', h('div.stack', profile(name, user), second, held), h('div.stack', failureList(failed), sessions))];
  }
  const tabs = pageTabs([
    { id: 'overview', title: 'Overview', content: overview },
    memberships !== null && { id: 'groups', title: 'Groups', count: memberships.length, content: () => groupList(memberships) },
    may('apis', 'explain') && { id: 'access', title: 'Access', content: () => reach(name, memberships ?? [], isActive(user)) },
  ]);

  const recent = failed.failures.filter(({ time }) => Date.parse(time) > Date.now() - 86_400_000).length;
  const [last] = failed.failures;
  const direct = memberships?.filter(({ sources }) => sources.length > 0).length;
  const remove = () => deleting('users', name, { ...user, _rev: '*' }, { above: to(['users']), hasSecret: true, around: said });

  return {
    title: user.username ?? name,
    isName: true,
    icon: 'user',
    above: link('Users', to(['users'])),
    hint: [text(user.cn), text(user.mail)].filter((value) => value && value !== name).join(' · '),
    badges: [
      state(user, lockedUntil),
      scimClient && badge('note', 'Managed by SCIM'),
      user.managedBy === 'directory' && badge('note', 'Managed by a directory'),
      user.managedBy?.startsWith('provider:') && badge('note', `Managed by ${user.managedBy.replace('provider:', '')}`),
    ],
    actions: [
      ...mayLock ? helpActions(name, { isOpen, canUnlock, blocks }, limits, said) : [],
      may('configuration') && link('History', to(['audit'], { topic: 'activity', object: name }), 'button'),
      mayEdit && link('Edit', to(['edit-user', name]), 'button'),
      mayEdit && button('Delete', remove, { class: 'danger' }),
    ],
    content: [
      said,
      ...remarks(limits, blocks, foreignBlocks),
      figures([
        { label: 'Failed sign-ins', value: failed.error ? 'Unknown' : recent, hint: `${failed.hasMore ? 'At least, in the last' : 'Last'} 24 hours`, tone: 'warn' },
        memberships && { label: 'Groups', value: memberships.length, hint: `${direct} of them direct` },
        { label: 'Last failure', value: last ? day(last.time) : 'None', hint: last && inWords(last.reason ?? 'login failed') },
      ]),
      tabs.element,
    ],
  };
}
