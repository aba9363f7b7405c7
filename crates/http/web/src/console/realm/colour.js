// @ts-check
// A colour picker that offers the nearest readable colour. The server requires a contrast of 4.5 (WCAG 2.2, 1.4.3).
import { button, field, fill, h } from '../dom.js';

/** @param {string} colour */
const channels = (colour) => [1, 3, 5].map((at) => parseInt(colour.slice(at, at + 2), 16));

/** @param {number[]} values */
const hex = (values) => `#${values.map((value) => value.toString(16).padStart(2, '0')).join('')}`;

/** @param {string} colour */
function luminance(colour) {
  const [red = 0, green = 0, blue = 0] = channels(colour).map((value) => value / 255)
    .map((value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
}

/** Darkens or lightens a colour until it can be read. @param {string} colour @param {string} background */
function readable(colour, background) {
  const behind = luminance(background);
  const mixed = (/** @type {number} */ share) => hex(channels(colour)
    .map((value) => Math.round(value + ((behind > 0.5 ? 0 : 255) - value) * share)));
  return Array.from({ length: 101 }, (_, percent) => mixed(percent / 100))
    .find((one) => Math.max(luminance(one) / behind, behind / luminance(one)) >= 4.5) ?? colour;
}

/** @param {string} label @param {string | undefined} stored @param {string} background */
export function colourField(label, stored, background) {
  const typed = h('input.id.number', { value: stored ?? '', placeholder: 'default', pattern: '#[0-9a-fA-F]{6}', oninput: check });
  const picker = h('input.number', { type: 'color', 'aria-label': `Pick: ${label}`, oninput: () => use(picker.value) });
  const advice = h('div', { role: 'status' });
  /** @param {string} colour */
  function use(colour) {
    typed.value = colour;
    check();
  }
  function check() {
    const colour = typed.validity.valid ? typed.value.toLowerCase() : '';
    const nearest = colour && readable(colour, background);
    picker.value = colour || background;
    fill(advice, nearest !== colour && [`${colour} is too hard to read on this background. `, button(`Use ${nearest}`, () => use(nearest))]);
  }
  check();
  return { element: h('div.stack.close', h('div.pick', field(label, typed), picker), advice), read: () => typed.value || null };
}
