// @ts-check
// Controls for values, chosen by their schema. `read` returns the value, or throws what is wrong with it.
import { decoded, encoded } from './base64.js';
import { button, copyButton, h, select, span, tick } from './dom.js';
import { isObject, isTexts } from './schema.js';
import { newSecret } from './secret.js';

/** @typedef {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement | HTMLFieldSetElement} Input */
/** @typedef {{ input: Input, read: () => any, beside?: HTMLElement, below?: HTMLElement }} Control */

/** @param {any} value @returns {Control} */
function tickbox(value) {
  const input = h('input', { type: 'checkbox', checked: value === true || value === 'true' });
  return { input, read: () => input.checked };
}

/** @param {any} value @param {any[]} known @returns {Control} */
function choice(value, known) {
  const chosen = String(value ?? '');
  const options = [...new Set([...known.map(String), chosen])];
  const option = (/** @type {string} */ one) => h('option', { value: one, selected: one === chosen }, one || '(none)');
  const input = h('select', options.map(option));
  return { input, read: () => input.value || null };
}

/** A switch that follows the provider while it is `null`. @param {any} value @returns {Control} */
function override(value) {
  const chosen = String(value ?? '');
  const options = [['', 'As the provider'], ['true', 'Yes'], ['false', 'No']];
  const input = h('select', options.map(([one, label]) => h('option', { value: one, selected: one === chosen }, label)));
  return { input, read: () => (input.value ? input.value === 'true' : null) };
}

/** A stored secret is never shown. @returns {Control} */
function secret() {
  const input = h('input', { type: 'password', autocomplete: 'new-password', placeholder: 'unchanged' });
  const generate = button('Generate', () => {
    input.type = 'text';
    input.value = newSecret();
    input.dispatchEvent(new Event('input', { bubbles: true }));
  });
  const beside = h('div.buttons', generate, copyButton('Copy', () => input.value));
  return { input, read: () => input.value || undefined, beside };
}

/** Many numbers are lengths of time: tells what they mean. @param {string} title @param {string} text */
function meaning(title, text) {
  const amount = Number(text);
  if (!(amount > 0)) return '';
  if (/second/i.test(title)) return span(amount);
  return /\bminutes?\b|Time$/i.test(title) && amount >= 60 ? span(amount * 60) : '';
}

/** @param {any} value @param {string} title @returns {Control} */
function amount(value, title) {
  const beside = h('span.hint');
  const tell = () => {
    beside.textContent = meaning(title, input.value);
  };
  const input = h('input.number', { inputmode: 'numeric', value: value ?? '', oninput: tell });
  const read = () => {
    if (input.value.trim() === '') return null;
    if (!Number.isFinite(Number(input.value))) throw new Error('This must be a number.');
    return Number(input.value);
  };
  tell();
  return { input, read, beside };
}

/** One value a line. @param {any} value @returns {Control} */
function lines(value) {
  const all = [value ?? []].flat();
  const rows = Math.min(all.length + 1, 12);
  const input = h('textarea', { rows, value: all.join('\n'), spellcheck: 'false' });
  return { input, read: () => input.value.split('\n').map((line) => line.trim()).filter(Boolean) };
}

/** @param {any} value @returns {Control} */
function json(value) {
  const text = value === undefined ? '' : JSON.stringify(value, null, 2);
  const rows = Math.min(text.split('\n').length + 1, 24);
  const input = h('textarea.id', { rows, value: text, spellcheck: 'false' });
  const nothing = value === undefined ? undefined : null;
  return { input, read: () => (input.value.trim() ? parsed(input.value) : nothing) };
}

/** @param {string} text */
export function parsed(text) {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`This is not JSON: ${/** @type {Error} */ (error).message}`);
  }
}

/** Shown as text, sent in Base64. @param {any} value @returns {Control} */
function base64(value) {
  const input = h('textarea', { rows: 2, value: decoded(value ?? ''), spellcheck: 'false' });
  return { input, read: () => encoded(input.value) };
}

/** @param {any} value @returns {Control} */
function text(value) {
  const shown = String(value ?? '');
  const isLong = shown.includes('\n') || shown.length > 200;
  const attributes = { rows: isLong ? 8 : null, value: shown, autocomplete: 'off', dir: 'auto' };
  const input = h(isLong ? 'textarea' : 'input', attributes);
  return { input, read: () => input.value || (value === '' ? '' : null) };
}

/** @param {import('./schema.js').Schema} schema @param {any} value @param {string} title @returns {Control} */
export function control(schema, value, title) {
  if (schema.control) return schema.control(value);
  if (schema.type === 'boolean') return schema.inherits ? override(value) : tickbox(value);
  if (schema.enum) return choice(value, schema.enum);
  if (schema.format === 'password') return secret();
  if (schema.type === 'integer' || schema.type === 'number') return amount(value, title);
  const isList = schema.type === 'array' && (schema.items?.type ?? 'string') === 'string';
  if (isList && (isTexts(value) || !isObject(value))) return lines(value);
  if (schema.type === 'object' || schema.type === 'array' || isObject(value)) return json(value);
  return title === 'valueBase64' ? base64(value) : text(value);
}

/** One of some values. A stored value that is not among them stays. @param {Record<string, string>} labels by value */
export const oneOf = (labels) => (/** @type {any} */ value) => {
  const chosen = String(value ?? '');
  const input = select(chosen, Object.entries(chosen ? { ...labels, [chosen]: labels[chosen] ?? chosen } : labels));
  return { input, read: () => input.value || null };
};

/** Any number of values, as checkboxes. @param {Record<string, string>} labels by value */
export const anyOf = (labels) => (/** @type {string[] | undefined} */ values) => {
  const all = [...new Set([...Object.keys(labels), ...values ?? []])];
  const boxes = all.map((value) => h('input', { type: 'checkbox', value, checked: values?.includes(value) }));
  const input = h('fieldset', h('div.ticks', boxes.map((box) => tick(labels[box.value] ?? box.value, box))));
  return { input, read: () => boxes.filter(({ checked }) => checked).map(({ value }) => value) };
};

/** @param {import('./fields.js').Part} part @returns {Control} */
export const ofPart = ({ element, read }) => ({ input: h('fieldset', element), read: () => read('', new Map()) });
