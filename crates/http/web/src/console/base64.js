// @ts-check
// Text as the API sends it in some places: Base64 of UTF-8.

/** @param {string} text */
export const encoded = (text) =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));

/** @param {string} text */
export const decoded = (text) => new TextDecoder().decode(Uint8Array.from(atob(text), (byte) => byte.charCodeAt(0)));
