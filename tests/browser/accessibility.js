// Accessibility checks of a page.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';

const axe = await readFile(new URL('./node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');

/**
 * Checks the open screen with axe, light and dark, and at the width of a phone. With SCREENSHOTS=DIR, it also
 * saves pictures at both widths.
 * @param {import('playwright-core').Page} page
 * @param {string[]} [more] tags of further rules
 */
export async function assertAccessible(page, more = []) {
  const directory = process.env.SCREENSHOTS;
  const picture = async () => directory && page.screenshot({ path: `${directory}/${Date.now()}.png`, fullPage: true });
  await page.locator('main[aria-busy], .loading, .rows:empty').first().waitFor({ state: 'detached' });
  await picture();
  await page.evaluate(axe);
  for (const colorScheme of /** @type {const} */ (['dark', 'light'])) {
    await page.emulateMedia({ colorScheme });
    /** @type {string[]} */
    const rules = colorScheme === 'dark' ? ['color-contrast'] : ['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa', ...more];
    /** @type {import('axe-core').AxeResults} */
    const { violations } = await page.evaluate(`axe.run({ runOnly: ${JSON.stringify(rules)} })`);
    assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html)}`), []);
  }
  await page.setViewportSize({ width: 320, height: 600 });
  await picture();
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 320);

  const clipped = await page.locator('.rows').evaluateAll((tables) =>
    tables.filter((table) => table.scrollWidth > table.clientWidth).map((table) => table.ariaLabel));
  assert.deepEqual(clipped, [], 'tables that are wider than a phone');

  await page.setViewportSize({ width: 1280, height: 800 });
}
