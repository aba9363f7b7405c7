// @ts-check
// Branding of the realm's pages, with a preview, and what the login page offers.
import { CONTEXT, realm, to } from '../address.js';
import { attempt, button, field, fill, h, link, message, submitted, tick } from '../dom.js';
import { ensureJourney } from '../journeys/templates.js';
import { colourField } from './colour.js';
import { readService, writeService } from './service.js';

const MAX_LOGO_BYTES = 20_000;
const LINKS = { helpLink: 'Help URL', privacyLink: 'Privacy policy URL', termsLink: 'Terms of use URL' };

/** Labels, settings and shipped journeys. @type {[string, string, string][]} */
const SWITCHES = [
  ['Users can reset their password by email', 'passwordResetJourney', 'ForgottenPassword'],
  ['Anyone can register with an email address', 'registrationJourney', 'Registration'],
];

/** @param {File} file */
async function dataUrl(file) {
  if (!['image/png', 'image/svg+xml'].includes(file.type)) throw new Error(`${file.name} is not an SVG or PNG file.`);
  if (file.size > MAX_LOGO_BYTES) throw new Error(`${file.name} has ${Math.ceil(file.size / 1000)} KB. A logo has at most 20 KB.`);
  return `data:${file.type};base64,${btoa(String.fromCharCode(...new Uint8Array(await file.arrayBuffer())))}`;
}

/** @param {any} stored */
function branding(stored) {
  const [name, said] = [h('input', { value: stored.name ?? '' }), h('div')];
  const [upload, noLogo] = [h('input', { type: 'file', accept: '.svg,.png' }), h('input', { type: 'checkbox' })];
  const [light, dark] = [colourField('Colour', stored.colour, '#ffffff'), colourField('Colour in dark mode', stored.darkColour, '#182029')];
  const links = Object.entries(LINKS).map(([setting, label]) => ({ setting, label, input: h('input', { type: 'url', value: stored[setting] ?? '' }) }));
  const changes = async () => ({
    name: name.value.trim() || null,
    logo: upload.files?.[0] ? await dataUrl(upload.files[0]) : (!noLogo.checked && stored.logo) || null,
    colour: light.read(),
    darkColour: dark.read(),
    ...Object.fromEntries(links.map(({ setting, input }) => [setting, input.value.trim() || null])),
  });
  const preview = attempt(said, async () => {
    await writeService('pagesDraft', { texts: stored.texts ?? [], ...await changes() });
    const href = `${CONTEXT}/UI/Login?${new URLSearchParams({ realm: realm() })}&preview`;
    fill(said, message('note', 'Only administrators see this draft. ', h('a', { href, target: '_blank' }, 'Open the preview')));
  });
  const publish = attempt(said, async () => {
    await writeService('pages', await changes());
    fill(said, message('yes', 'Published.'));
  });
  return h('form.sheet.detail.narrow', { onsubmit: submitted(publish) }, h('h2', 'Branding'),
    field('Company name', name), field('Logo', upload, 'An SVG or PNG of at most 20 KB'), stored.logo && tick('Remove the current logo', noLogo),
    light.element, dark.element, links.map(({ label, input }) => field(label, input)),
    said, h('div.buttons', h('button.main', 'Publish'), button('Preview', preview)));
}

/** @param {any} stored @param {boolean} hasEmail */
function selfService(stored, hasEmail) {
  const said = h('div');
  const switches = SWITCHES.map(([label, setting, shipped]) => {
    const change = attempt(said, async () => {
      const [isOn, journey] = [box.checked, stored[setting] || shipped];
      box.checked = !isOn;
      // A journey that has no link could still be started by its name.
      await ensureJourney(journey, isOn);
      await writeService('pages', { [setting]: isOn ? journey : null });
      box.checked = isOn;
      fill(said, message('yes', isOn ? `The login page now links to the journey ${journey}.` : `The journey ${journey} is disabled.`));
    });
    const box = h('input', { type: 'checkbox', checked: Boolean(stored[setting]), onchange: change });
    return tick(label, box);
  });
  return h('section.sheet.detail.narrow', h('h2', 'Self-service'), switches,
    !hasEmail && message('warn', 'Both need a mail server. ', link('Set up email', to(['email']))), said);
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function loginPages() {
  const [stored, email] = await Promise.all([readService('pages'), readService('email')]);
  return {
    title: 'Login pages',
    actions: [link('All settings', to(['settings', 'realm-config', 'services', 'pages']), 'button')],
    content: [selfService(stored, Boolean(email.from)), branding(stored)],
  };
}
