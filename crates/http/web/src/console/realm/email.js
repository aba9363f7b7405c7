// @ts-check
// The realm's mail server, and a test message.
import { to } from '../address.js';
import { ask } from '../api.js';
import { attempt, field, fill, h, link, message, select, submitted } from '../dom.js';
import { idInput } from '../fields.js';
import { readService, servicePath, writeService } from './service.js';

/** @type {[string, string][]} */
const ENCRYPTION = [['SSL', 'TLS (usually port 465)'], ['Start TLS', 'STARTTLS (usually port 587)'], ['Non SSL', 'None']];

function testForm() {
  const [address, said] = [h('input', { type: 'email', required: true }), h('div')];
  const send = attempt(said, async () => {
    fill(said, message('note', 'Sending…'));
    const { data } = await ask(servicePath('email'), { query: { _action: 'test' }, body: { to: address.value } });
    fill(said, message('yes', `The mail server has accepted a message to ${data.sentTo}.`));
  });
  return h('form.sheet.detail.narrow', { onsubmit: submitted(send) }, h('h2', 'Test'),
    field('Recipient', address, 'The test uses the saved settings.'), said, h('div', h('button', 'Send a test message')));
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function email() {
  const [stored, said] = [await readService('email'), h('div')];
  const [host, user] = [idInput(stored.hostname ?? '', { required: true }), idInput(stored.username ?? '')];
  const port = h('input.number', { type: 'number', required: true, min: 1, max: 65535, value: stored.port ?? 465 });
  const [from, encryption] = [h('input', { required: true, value: stored.from ?? '' }), select(stored.sslState, ENCRYPTION)];
  const password = h('input', { type: 'password', autocomplete: 'new-password' });
  const save = attempt(said, async () => {
    await writeService('email', { hostname: host.value.trim(), port: Number(port.value), sslState: encryption.value,
      from: from.value.trim(), username: user.value.trim(), password: password.value || null });
    password.value = '';
    fill(said, message('yes', 'Saved.'));
  });
  const transport = ![undefined, null, '', '[Empty]'].includes(stored.transportType)
    && message('warn', `The transport ${stored.transportType} has the server, so only the sender below has an effect.`);
  return {
    title: 'Email',
    hint: 'For invitations, password reset, registration and one-time codes.',
    actions: [link('All settings', to(['settings', 'realm-config', 'services', 'email']), 'button')],
    content: [transport, h('form.sheet.detail.narrow', { onsubmit: submitted(save) },
      field('SMTP server', host), field('Port', port), field('Encryption', encryption),
      field('Sender', from, 'Such as Example <no-reply@example.com>'), field('User name', user),
      field('Password', password, 'Leave it empty to keep the stored one.'), said, h('div', h('button.main', 'Save'))), testForm()],
  };
}
