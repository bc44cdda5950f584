// Drafts, saves that fail, the switch, and the keyboard's focus.
import { base64, call, checkAccess, expect, focused, open, openKey, part, press, put, putAll, valueOf } from './browser.js';

const editor = (page) => page.getByLabel('New value');

await part('edit: a draft outlasts other keys and pages', {}, async (page) => {
  await putAll([['/draft/a', 'one'], ['/draft/b', 'two']]);
  await openKey(page, '/draft/a');
  await press(page, 'Edit');
  await editor(page).fill('typed');
  await page.getByRole('link', { name: 'b', exact: true }).click();
  await page.locator('pre', { hasText: 'two' }).waitFor();
  await press(page, 'New key…');
  await page.getByRole('textbox', { name: 'Key', exact: true }).fill('/draft/c');
  await editor(page).fill('also typed');
  await page.keyboard.press('Escape');
  await page.getByRole('link', { name: 'Raft', exact: true }).click();
  await page.getByRole('list', { name: 'Drafts' }).waitFor();
  await checkAccess(page);
  const asksBeforeLeaving = () => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
  expect(await asksBeforeLeaving(), true, 'a question before the tab closes');

  await page.getByRole('link', { name: 'your draft of /draft/a' }).click();
  expect(await editor(page).inputValue(), 'typed', 'the draft');
  await page.getByLabel('allow changes').uncheck();
  await page.getByText('The page is read-only.').waitFor();
  expect(await page.getByRole('button', { name: 'Save' }).isDisabled(), true, 'Save is disabled without the switch');
  await page.getByLabel('allow changes').check();
  await press(page, 'Save');
  await page.locator('pre', { hasText: 'typed' }).waitFor();
  await press(page, 'the new key /draft/c');
  await press(page, 'Save');
  await page.locator('pre', { hasText: 'also typed' }).waitFor();
  expect(await asksBeforeLeaving(), false, 'a question without a draft');
});

await part('edit: after another writer, both values and a way on', {}, async (page) => {
  await put('/race/key', 'first');
  await openKey(page, '/race/key');
  await press(page, 'Edit');
  await editor(page).fill('mine');
  await put('/race/key', 'theirs');
  await page.getByRole('button', { name: 'Save' }).press('Enter');
  await page.locator('del', { hasText: 'theirs' }).waitFor();
  await page.locator('ins', { hasText: 'mine' }).waitFor();
  expect(await focused(page), 'div.notice', 'the focus, which a second Enter would act on');
  await checkAccess(page);
  await call('kv/deleterange', { key: base64('/race/key') });
  await press(page, 'Overwrite it with yours');
  await page.getByText('This key was deleted, after you began').waitFor();
  await press(page, 'Create it again');
  await page.getByText('Saved.', { exact: true }).waitFor();
  expect(await valueOf('/race/key'), 'mine', 'the value');

  await press(page, 'Delete…');
  await put('/race/key', 'wanted');
  await press(page, 'Delete it');
  await page.getByText('Nothing was deleted').waitFor();
  await page.locator('pre', { hasText: 'wanted' }).waitFor();
});

await part('edit: a change without a response may have been made', {}, async (page) => {
  // As without a quorum: the member reports a timeout, and the change is committed all the same.
  const timeOut = (path) => page.route(`**/v3/${path}`, async (route) => {
    await route.fetch();
    await route.fulfill({ status: 503, json: { message: 'etcdserver: request timed out' } });
  }, { times: 1 });
  const twice = async (button) => {
    await timeOut('kv/txn');
    await press(page, button);
    await page.getByText('request timed out. The change may or may not have been made.').waitFor();
    await press(page, button);
  };
  await put('/doubt/key', 'before');
  await openKey(page, '/doubt/key');
  await press(page, 'Edit');
  await editor(page).fill('after');
  await twice('Save');
  await page.getByText('Saved.', { exact: true }).waitFor();
  await press(page, 'Delete…');
  await twice('Delete it');
  await page.getByText('The key was deleted already.').waitFor();
  await press(page, 'Restore this version…');
  await twice('Restore it');
  await page.getByText(/The key has the value of revision \d+ already/).waitFor();
  await press(page, 'New key…');
  await page.getByRole('textbox', { name: 'Key', exact: true }).fill('/doubt/new');
  await editor(page).fill('fresh');
  await twice('Save');
  await page.locator('pre', { hasText: 'fresh' }).waitFor();

  await call('lease/grant', { ID: '4242', TTL: 600 });
  await open(page, 'leases?lease=4242');
  await page.getByLabel('allow changes').check();
  await press(page, 'Revoke…');
  await timeOut('lease/revoke');
  await press(page, 'Delete the lease and its keys');
  await page.getByText('The change may or may not have been made.').waitFor();
});

await part('keys: the focus stays with the keyboard', {}, async (page) => {
  const key = async (name) => {
    await page.keyboard.press(name);
    await page.evaluate(() => new Promise(requestAnimationFrame));
    return focused(page);
  };
  const until = (text) => page.locator(':focus', { hasText: text }).waitFor();
  await putAll(Array.from({ length: 110 }, (_, at) => [`/focus/in/${100 + at}`, 'x']));
  await open(page, 'keys?prefix=/focus/');
  await page.getByLabel('allow changes').check();
  await page.getByRole('link', { name: 'in/', exact: true }).press('Enter');
  await page.getByRole('link', { name: '100', exact: true }).waitFor();
  expect(await focused(page), 'ul.entries', 'the focus in an opened folder');
  expect(await key('Tab'), '100', 'its first key');
  await key('Enter');
  await page.getByRole('button', { name: 'Edit', exact: true }).waitFor();
  let tabs = 1;
  while ((await key('Tab')) !== 'Edit') if (++tabs > 8) throw new Error('Edit is more than 8 tabs away');
  expect(await key('Enter'), 'New value', 'the focus in the editor');
  await page.keyboard.type('y');
  await page.getByRole('button', { name: 'Save' }).press('Enter');
  await until('Edit');
  await key('Tab');
  expect(await key('Enter'), 'Keep it', 'the focus in a question');
  expect(await key('Enter'), 'Delete…', 'the focus after it');
  await page.getByRole('link', { name: 'Close' }).press('Enter');
  await until(/^100$/);
  await page.getByRole('button', { name: 'Show more' }).press('Enter');
  await page.getByRole('link', { name: '209', exact: true }).waitFor();
  expect(await page.locator('.tree :focus').count(), 1, 'elements of the list with the focus, after its button has gone');
});
