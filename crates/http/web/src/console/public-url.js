// @ts-check
// Addresses for others. They come from the realm's public URL, because this browser may reach the server by another name.
import { CONTEXT, realm, to } from './address.js';
import { caller } from './rights.js';

/** @param {string} path below the context path */
export const publicUrl = (path) => `${caller().baseUrl ?? CONTEXT}${path}`;

/** URL of the console for users of the realm. */
export const consoleUrl = () => publicUrl(to([]).slice(CONTEXT.length));

/** URL of the account page for users of the realm. */
export const accountUrl = () => publicUrl(`/account?${new URLSearchParams({ realm: realm() })}`);
