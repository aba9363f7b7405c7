// @ts-check
// The `when` of a route: its wording, and its fields in the form.
import { CLIENTS } from '../clients/settings.js';
import { h } from '../dom.js';
import { members, optionalList, pairs, picker, rows, text, unlessEmpty } from '../fields.js';

/** @typedef {{ params?: Record<string, string>, group?: string, client?: string }} Condition */

/** @param {string} operand such as `user.subject` */
function operandText(operand) {
  if (operand === 'client.id') return 'the client’s ID';

  const name = operand.slice('user.'.length);
  return ['subject', 'name'].includes(name) ? `the user’s ${name}` : `a value of the user’s ${name}`;
}

/** @param {Condition} condition */
export const conditionText = ({ params = {}, group, client }) => [
  ...Object.entries(params).map(([name, operand]) => `{${name}} is ${operandText(operand)}`),
  group && `the user is in the group ${group}`,
  client && `the client is ${client}`,
].filter(Boolean).join(' and ');

/** Returns a line for each condition. @param {Condition[]} [when] */
export function conditionLines(when) {
  if (when?.length === 0) return [h('div', h('span.mark.no', 'No request passes: its list of conditions is empty'))];

  return (when ?? []).map((condition, at) => h('div', `${at ? 'or' : 'Only'} if ${conditionText(condition)}`));
}

/** @param {Condition} [condition] */
function conditionRow(condition) {
  const params = pairs({ title: 'Parameters', noun: 'Parameter', valueLabel: 'Equals', needsValue: true,
    hint: 'A name from the path, without braces. It equals user.subject, user.name, client.id or user.ATTRIBUTE.' },
  condition?.params ?? {});

  return members('div.cells', {
    group: text('Group', picker('groups', condition?.group), 'Such as support, or tenant-{tenant}'),
    client: text('Client', picker(CLIENTS, condition?.client)),
    params: unlessEmpty(params),
  });
}

/** Removing the last condition leaves an empty list, which denies. @param {Condition[]} [when] */
export function conditionFields(when) {
  const list = rows({ title: 'Alternatives', noun: 'Condition',
    hint: 'A condition holds if all that it names is true. If the list is empty, no request passes.' },
  when ?? [], conditionRow);

  return optionalList('Conditions', ['None', 'One of these must hold'], when, list);
}
