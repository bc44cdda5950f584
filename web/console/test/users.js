// Editing users and roles, with authentication on. The last part takes the quorum of the member `guarded`.
import { base64, call, checkAccess, expect, logIn, open, part, phone, press, setup, tokenOf } from './browser.js';

const server = setup.guarded;

await part('security: editing users and roles', {}, async (page) => {
  const root = await tokenOf('root');
  const make = async (proposal, command, confirmation) => {
    await press(page.getByRole('dialog'), proposal);
    await page.getByRole('dialog').getByText(command, { exact: true }).waitFor();
    await press(page, confirmation);
  };
  const fill = (label, text) => page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text);
  const permissions = async () => JSON.stringify((await call('auth/role/get', { role: 'ops' }, server, root)).perm);

  await call('auth/user/add', { name: 'root\n', options: { no_password: true } }, server, root);
  await open(page, 'security', server);
  await logIn(page, 'root');
  await page.locator('#roles').waitFor();
  expect(await page.getByRole('rowheader', { name: 'root\\x0a', exact: true }).count(), 1, 'users with a line break');
  await call('auth/user/delete', { name: 'root\n' }, server, root);
  expect(await page.getByRole('button', { name: /^(Edit|New)/ }).count(), 0, 'buttons without the switch');
  await page.getByLabel('allow changes').check();
  await press(page, 'New role…');
  await fill('Name', 'ops');
  await make('Add…', 'etcdctl role add ops', 'Add the role');
  await page.getByLabel('Right').selectOption('read and write');
  await fill('Key or prefix', '/ops/');
  await make('Grant…', 'etcdctl role grant-permission ops readwrite /ops/ --prefix', 'Grant the permission');
  await page.getByRole('button', { name: 'Revoke…' }).waitFor();
  expect(await permissions(), JSON.stringify([{ permType: 'READWRITE', key: base64('/ops/'), range_end: base64('/ops0') }]), 'permissions');
  await make('Revoke…', 'etcdctl role revoke-permission ops /ops/ --prefix', 'Revoke the permission');
  await page.getByText('Done: etcdctl role revoke-permission').waitFor();
  expect(await permissions(), undefined, 'permissions after the revocation');
  await make('Delete the role…', 'etcdctl role delete ops', 'Delete the role');
  await page.getByRole('rowheader', { name: 'ops' }).waitFor({ state: 'detached' });

  await press(page, 'New user…');
  await fill('Name', 'admin');
  await fill('New password', 'pass');
  await fill('Repeat it', 'pas');
  expect(await page.getByLabel('Repeat it').evaluate((input) => input.validationMessage), 'The two passwords differ.', 'the check');
  await fill('Repeat it', 'pass');
  await make('Add…', 'etcdctl user add admin', 'Add the user');
  await page.getByLabel('Role to grant').selectOption('root');
  await make('Grant…', 'etcdctl user grant-role admin root', 'Grant the role');
  await page.getByRole('button', { name: 'Revoke root' }).waitFor();
  await checkAccess(page);
});

await part('security: the switch counts from the moment a page appears', {}, async (page) => {
  await open(page, 'security', server);
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  await page.evaluate(() => {
    const observer = new MutationObserver(() => {
      if (document.querySelector('h1').textContent !== 'Security') return;
      observer.disconnect();
      document.querySelector('.switch input').click();
    });
    observer.observe(document.body, { childList: true, subtree: true });
  });
  await logIn(page, 'root');
  await page.getByRole('button', { name: 'New user…' }).waitFor();
});

await part('security: a failed list of users is not a lack of rights', {}, async (page) => {
  await page.route('**/v3/auth/user/list', (route) => route.fulfill({ status: 503, json: { message: 'etcdserver: request timed out' } }));
  await open(page, 'security', server);
  await logIn(page, 'root');
  await page.getByRole('heading', { name: /\d+ passed/ }).waitFor();
  await page.getByText('etcdserver: request timed out').waitFor();
});

await part('security: a warning before a user locks itself out, on a phone', phone, async (page) => {
  await open(page, 'security', server);
  await logIn(page, 'admin');
  await page.getByLabel('allow changes').check();
  await press(page, 'Edit the user admin');
  for (const label of ['New password', 'Repeat it']) await page.getByLabel(label).fill('other');
  for (const [button, warning] of [['Delete the user…', 'This locks you out:'], ['Change the password…', 'This ends your login.']]) {
    await press(page, button);
    await page.getByText(warning).waitFor();
    await press(page, 'Back');
  }
  await press(page, 'Revoke root');
  await page.getByText('This locks you out of users and roles').waitFor();
  await press(page, 'Revoke the role');
  await page.getByRole('heading', { name: 'You', exact: true }).waitFor();
  expect(await page.getByRole('button', { name: /^(Edit|New)/ }).count(), 0, 'buttons without the role root');
});

await part('import: its report outlasts the login', {}, async (page) => {
  await open(page, 'keys?prefix=/ended/', server);
  await logIn(page, 'root');
  await page.getByLabel('allow changes').check();
  await press(page, 'Import…');
  const kvs = Array.from({ length: 10 }, (_, at) => ({ key: base64(`/ended/${at}`), value: base64('x') }));
  await page.locator('[type=file]').setInputFiles({ name: 'keys.json', mimeType: '', buffer: Buffer.from(JSON.stringify({ kvs })) });
  await page.getByText('The file has 10 keys.').waitFor();
  await page.route('**/v3/kv/txn', async (route) => {
    const isLast = route.request().postDataJSON().success.length === 2;
    if (isLast) await call('auth/user/changepw', { name: 'root', password: 'pass' }, server, await tokenOf('root'));
    await route.continue();
  });
  await press(page, 'Write 10 keys');
  await logIn(page, 'root');
  await page.getByText(/ended after 8 of 10 keys.*Not written: 2 keys/s).waitFor();
});

await part('log-in: no quorum', {}, async (page) => {
  const root = await tokenOf('root');
  await call('maintenance/alarm', { action: 'ACTIVATE', memberID: '1', alarm: 'NOSPACE' }, server, root);
  const answered = new Set();
  page.on('response', (response) => response.ok() && answered.add(new URL(response.url()).pathname));
  await open(page, '', server);
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  await page.locator('.trouble.error', { hasText: 'The cluster has the alarm NOSPACE.' }).waitFor();
  // A second member that never starts.
  await call('cluster/member/add', { peerURLs: [setup.unusedUrl] }, server, root);
  await page.locator('.trouble.outage', { hasText: 'This member has no leader: the quorum is lost' }).waitFor();
  expect([...answered].filter((path) => !/^\/(health|console\/(assets\/.*)?)$/.test(path)).join(), '', 'data without a login');
  await checkAccess(page);
});
