// The browser, the servers and the helpers that all parts of the test share.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';

export const setup = JSON.parse(process.argv[2]);
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
export const [first, second, third] = setup.members;
const limit = Number(process.env.LIMIT ?? 60_000);

export const browser = await chromium.launch({ executablePath: setup.chromium });

export async function part(name, options, work) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 860 }, bypassCSP: false, reducedMotion: 'reduce', ...options });
  context.setDefaultTimeout(limit);
  const page = await context.newPage();
  const complaints = [];
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('dialog', (dialog) => complaints.push(`a script ran: ${dialog.message()}`) && dialog.dismiss());
  page.on('console', (message) => /Content Security Policy/.test(message.text()) && complaints.push(message.text()));
  let problem = null;
  try {
    await work(page);
    if (complaints.length) problem = complaints.join('\n');
  } catch (error) {
    problem = `${error.message}\n${complaints.join('\n')}\nThe page says:\n${await page.innerText('body').catch(() => '')}`;
  }
  console.log(JSON.stringify({ part: name, problem }));
  await context.close();
}

export const open = (page, path, server = first.Url) => page.goto(`${server}/console/${path}`);

/** The rules for screen readers, colours and keyboards. */
export async function checkAccess(page) {
  // Run by the browser's own tools, the page's policy does not concern it.
  const { violations } = await page.evaluate(`${axe}; axe.run(document, { resultTypes: ['violations'] })`);
  if (violations.length) throw new Error(violations.map((one) => `${one.id}: ${one.help}\n  ${one.nodes.map((node) => node.html.slice(0, 200)).join('\n  ')}`).join('\n'));
}

export function expect(actual, wanted, what) {
  if (actual !== wanted) throw new Error(`${what}: ${JSON.stringify(actual)} instead of ${JSON.stringify(wanted)}`);
}

export async function call(path, request, server = first.Url, token = '') {
  const response = await fetch(`${server}/v3/${path}`, { method: 'POST', headers: token ? { Authorization: token } : {}, body: JSON.stringify(request) });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}
export const base64 = (text) => Buffer.from(text).toString('base64');
export const put = (key, value, server, token) => call('kv/put', { key: base64(key), value: base64(value) }, server, token);

export async function logIn(page, name) {
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill('pass');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.locator('.login').waitFor({ state: 'detached' });
}
export const tokenOf = async (name) => (await call('auth/authenticate', { name, password: 'pass' }, setup.guarded)).token;

export const phone = { viewport: { width: 390, height: 844 } };

export const press = (scope, name) => scope.getByRole('button', { name, exact: true }).click();

/** Presses a button, and returns the path of the file that the browser saves. */
export async function download(page, button) {
  const [file] = await Promise.all([page.waitForEvent('download'), press(page, button)]);
  return file.path();
}

export async function putAll(pairs, server) {
  const puts = pairs.map(([key, value]) => ({ request_put: { key: base64(key), value: base64(value) } }));
  while (puts.length > 0) await call('kv/txn', { success: puts.splice(0, 8) }, server);
}

export const valueOf = async (key, server) =>
  Buffer.from((await call('kv/range', { key: base64(key) }, server)).kvs[0].value, 'base64').toString();

/** Opens a key's page, and allows changes. */
export async function openKey(page, key, server) {
  await open(page, `keys?${new URLSearchParams({ prefix: key.slice(0, key.lastIndexOf('/') + 1), key })}`, server);
  await page.getByLabel('allow changes').check();
}

/** The name of the control that has the focus, or the tag and class of another element. */
export const focused = (page) => page.evaluate(() => {
  const element = document.activeElement;
  if (!element.matches('a, button, input, select, textarea')) return [element.localName, ...element.classList].join('.');
  return element.ariaLabel || element.name || element.textContent.trim();
});
