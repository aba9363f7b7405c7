// @ts-check
// Saves a changed object. If somebody else was faster, it shows both versions.
import { Refused } from './api.js';
import { choose } from './diff.js';
import { fill } from './dom.js';

/**
 * @param {Element} place of both versions
 * @param {() => Promise<any>} read returns the stored object
 * @param {(changed: any, revision: string) => Promise<void>} write
 * @returns {(changed: any, base: any) => Promise<void>} `base` is the version that was changed
 */
export const saver = (place, read, write) => async function save(changed, base) {
  try {
    await write(changed, base._rev);
  } catch (error) {
    if (!(error instanceof Refused) || error.status !== 412) throw error;
    const theirs = await read();
    const both = choose(base, changed, theirs, (merged) => save(merged, theirs));
    fill(place, both);
    both.focus();
  }
};
