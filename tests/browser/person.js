// Somebody at the console, with a mouse or with the keyboard alone, whose steps are counted.
import assert from 'node:assert/strict';
import { signIn } from './world.js';

export const says = (page, text) => page.getByText(text).first().waitFor();

/** Opens a screen after a login, which comes back to it. */
export async function signedIn(am, screen, name, password, options) {
  const page = await am.page(options);
  await page.goto(`${am.base}/am/console${screen}`);
  await signIn(page, name, password);
  await page.locator('#work h1, a[href*=Logout]').first().waitFor();
  await page.locator('h1').waitFor();
  return page;
}

/** Presses Tab, or Shift and Tab, until a control has the focus. */
async function tabTo(page, control) {
  const element = await control.elementHandle();
  for (let presses = 0; presses < 150; presses++) {
    const key = await element.evaluate((wanted) => {
      const position = document.activeElement.compareDocumentPosition(wanted);
      return position && (position & Node.DOCUMENT_POSITION_PRECEDING ? 'Shift+Tab' : 'Tab');
    });
    if (!key) return;
    await page.keyboard.press(key);
  }
  assert.fail(`the keyboard does not reach ${control}`);
}

export function at(page, { hasMouse = true } = {}) {
  const { keyboard } = page;
  const labelled = (name) => page.getByLabel(name, { exact: true }).first();
  async function step(control, byMouse, byKeys) {
    person.steps++;
    await page.locator('main:not([aria-busy])').waitFor();
    await (hasMouse ? byMouse(control) : tabTo(page, control).then(byKeys));
  }
  const press = (control, key = 'Enter') => step(control, (it) => it.click(), () => keyboard.press(key));
  const person = {
    steps: 0,
    click: (name, role = 'button') =>
      press(page.getByRole('main').getByRole(role, { name, exact: true }).first(), role === 'checkbox' ? 'Space' : 'Enter'),
    confirm: (name) => press(page.getByRole('dialog').getByRole('button', { name, exact: true })),
    tab: (name) => press(page.getByRole('tablist', { name: 'Sections' }).getByRole('tab', { name, exact: true })),
    async menu(name) {
      const menu = page.getByRole('navigation', { name: 'Console' });
      await page.locator('main:not([aria-busy]) h1').waitFor();

      const fold = menu.locator('details:not([open])', { has: page.getByText(name, { exact: true }) });
      if (await fold.count()) await press(fold.locator('summary'));
      await press(menu.getByRole('link', { name, exact: true }));
    },
    fill: (name, text) =>
      step(labelled(name), (it) => it.fill(text), () => keyboard.press('Control+a').then(() => keyboard.insertText(text))),
    choose: (name, label) => step(labelled(name), (it) => it.selectOption({ label }), () => keyboard.type(label[0])),
    async upload(name, files) {
      const [chooser] = await Promise.all([page.waitForEvent('filechooser'), press(labelled(name), 'Space')]);
      await chooser.setFiles(files);
    },
    async find(text) {
      person.steps += 2;
      await (hasMouse ? labelled('Find anything').click() : keyboard.press('/'));
      await keyboard.insertText(text);
      await keyboard.press('Enter');
    },
  };
  return person;
}

/** Sends a form to an OAuth 2.0 endpoint, as a client. */
export async function asClient(address, id, secret, form) {
  const headers = { Authorization: `Basic ${btoa(`${id}:${secret}`)}` };
  return (await fetch(address, { method: 'POST', headers, body: new URLSearchParams(form) })).json();
}
