// Users with few rights, and what a login's end and a log-out leave behind. Authentication is on at the member `guarded`.
import { base64, call, checkAccess, expect, focused, logIn, open, part, phone, press, put, setup, tokenOf } from './browser.js';

const server = setup.guarded;

async function addUser(name, ...permissions) {
  const root = await tokenOf('root');
  await call('auth/role/add', { name }, server, root);
  for (const [key, end = ''] of permissions) {
    await call('auth/role/grant', { name, perm: { permType: 'READWRITE', key: base64(key), range_end: base64(end) } }, server, root);
  }
  await call('auth/user/add', { name, password: 'pass' }, server, root);
  await call('auth/user/grant', { user: name, role: name }, server, root);
}

await part('keys: rights to a range, or to one key', {}, async (page) => {
  const root = await tokenOf('root');
  for (const name of ['a', 'c', 'd/1', 'e', 'm', 'one', 'one-more']) await put(`/part/${name}`, `value of ${name}`, server, root);
  await addUser('ranger', ['/part/b', '/part/m'], ['/part/c', '/part/e'], ['/part/one']);
  await open(page, 'keys?prefix=/other/', server);
  await logIn(page, 'ranger');
  await page.getByText('You may not read keys that begin with /other/.').waitFor();
  await checkAccess(page);
  await page.getByRole('link', { name: 'keys from /part/b' }).click();
  await page.getByText('Only the keys that you may read are listed.').waitFor();
  expect((await page.locator('.entries li').allInnerTexts()).join(), 'c,d/,e,one', 'the keys');
  await page.getByLabel('Keys that contain').fill('e');
  await page.getByText('2 matches in 4 keys').waitFor();
  await open(page, 'keys?prefix=/part/one&key=/part/one', server);
  await page.locator('pre', { hasText: 'value of one' }).waitFor();
  await page.locator('.timeline').getByText('created').waitFor();
  await page.getByRole('link', { name: 'one', exact: true }).waitFor();
  expect(await page.getByText('may not read').count(), 0, 'denials beside the value');
});

await part('log-in: drafts outlast its end, and nothing outlasts a log-out', {}, async (page) => {
  const endLogin = async () => {
    await call('auth/user/changepw', { name: 'root', password: 'pass' }, server, await tokenOf('root'));
    await page.getByText('Your log-in has ended.').waitFor();
    expect(await focused(page), 'password', 'the focus');
    await logIn(page, 'root');
  };
  await open(page, 'security', server);
  await logIn(page, 'root');
  await page.locator('#roles').waitFor();
  await page.getByLabel('allow changes').check();
  await press(page, 'New role…');
  await page.getByRole('dialog').getByLabel('Name').fill('half');
  await endLogin();
  expect(await page.getByRole('dialog').getByLabel('Name').inputValue(), 'half', 'the name of the role');
  await press(page, 'Add…');
  await press(page, 'Back');
  await page.locator('button:focus', { hasText: 'Add…' }).waitFor();
  await press(page, 'Close');

  const openKey = async () => {
    await page.getByRole('link', { name: 'Keys', exact: true }).click();
    await page.getByLabel('Keys that begin with').fill('/part/c');
    await page.getByRole('link', { name: 'c', exact: true }).click();
  };
  await openKey();
  await press(page, 'Edit');
  await page.getByLabel('New value').fill('a secret');
  await endLogin();
  expect(await page.getByLabel('New value').inputValue(), 'a secret', 'the draft');
  await page.getByRole('button', { name: /log out/ }).click();
  await press(page, 'Discard and log out');
  for (const user of ['ranger', 'root']) {
    await logIn(page, user);
    await page.locator('pre', { hasText: 'value of c' }).waitFor();
    expect(await page.getByLabel('allow changes').isChecked(), false, `the switch for ${user}`);
    await page.getByLabel('allow changes').check();
    await page.getByRole('button', { name: /log out/ }).click();
  }
});

await part('pages: a long user name fits a phone', phone, async (page) => {
  const name = 'system:serviceaccount:' + 'a_very_long_name'.repeat(5);
  await addUser(name, ['/part/', '/part0']);
  await open(page, '', server);
  await logIn(page, name);
  await page.locator('.members').waitFor();
  for (const [address, content] of [['keys', '.entries'], ['leases', '#leases'], ['security?key=/part/a', '#roles'], ['', '.members']]) {
    await open(page, address, server);
    await page.locator(content).waitFor();
    expect(await page.evaluate(() => document.documentElement.scrollWidth), 390, `the width of /${address}`);
    const { x, width } = await page.getByRole('button', { name: /log out/ }).boundingBox();
    expect(x >= 0 && x + width <= 390, true, 'the log-out is in view');
  }
});
