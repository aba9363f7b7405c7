// @ts-check
// The form with which the owner of a client asks for access to an API. Its address can fill it in.
import { go, parameter, to } from '../address.js';
import { act } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { attempt, field, fill, h, link, message, select, submitted, tick } from '../dom.js';
import { picker } from '../fields.js';
import { notice } from '../notice.js';

const REQUESTS = 'access-requests';

/** @returns {Promise<import('../main.js').Screen>} */
export async function newRequest() {
  /** @type {{ name: string, description: string | null, scopes: Record<string, string> }[]} */
  const apis = (await act(REQUESTS, 'listApis')).result;
  const [client, scopes, said] = [picker(CLIENTS, parameter('client')), h('div.ticks'), h('div')];
  const wanted = parameter('scopes').split(' ');
  const draw = () => fill(scopes, Object.entries(apis.find(({ name }) => name === api.value)?.scopes ?? {}).map(([value, text]) =>
    tick(text ? `${value}: ${text}` : value, h('input', { type: 'checkbox', value, checked: wanted.includes(value) }))));

  const linked = parameter('api');
  const isMissing = linked !== '' && !apis.some(({ name }) => name === linked);
  const choices = apis.map(({ name }) => /** @type {[string, string]} */ ([name, name]));
  const api = select(linked, isMissing ? [['', 'Choose an API'], ...choices] : choices, { onchange: draw, required: true });
  const subject = select(parameter('user'), [['', 'Itself'], ['*', 'Any user']]);
  const [expires, reason] = [h('input', { type: 'date' }), h('textarea', { required: true, value: parameter('reason') })];

  const send = attempt(said, async () => {
    await act(REQUESTS, 'create', {
      api: api.value,
      client: client.value.trim(),
      user: subject.value || undefined,
      scopes: [...scopes.querySelectorAll(':checked')].map((box) => /** @type {HTMLInputElement} */ (box).value),
      expires: expires.value || undefined,
      reason: reason.value.trim(),
    });
    notice(`The owners of ${api.value} now see the request.`);
    go(to([REQUESTS]));
  });
  draw();

  const form = h('form.sheet.detail.narrow', { onsubmit: submitted(send) },
    isMissing && message('warn', `This realm has no API ${linked}. Check the link, or choose another API.`),
    field('Client', client, 'One that you own'), field('API', api), h('fieldset.field', h('legend', 'Scopes'), scopes),
    field('Acts for', subject), field('Expires', expires, 'Optional. Access ends at the start of this day, in UTC.'),
    field('Reason', reason), said, h('div', h('button.main', 'Send request')));
  return { title: 'Request access', above: link('Access requests', to([REQUESTS])), hint: 'An owner of the API approves or rejects it.', content: [form] };
}
