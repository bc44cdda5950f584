// Goes through the pages with a real browser and prints how each part went, a line of JSON for each. tests/Libraries/Etcd.Console.Tests starts it.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import {
  base64, browser, call, checkAccess, expect, first, logIn, open, part, put, putAll, second, setup, third, tokenOf
} from './browser.js';

const eve = '<script>alert(2)</script>';
const markup = '<script>alert("key")</script>';
for (const color of ['red', 'green', 'blue']) await put('/app/web/config', JSON.stringify({ color, size: 3, tags: ['a', 'b'] }));
await put('/app/web/replicas', '3');
await put(markup, '<img src=x onerror=alert("value")>');
await putAll(Array.from({ length: 250 }, (_, at) => [`/many/key-${String(at).padStart(4, '0')}`, String(at)]));
await fetch(`${first.Url}/v2/keys/services/web`, { method: 'PUT', body: new URLSearchParams({ value: '10.0.0.1:80' }) });

// Parts that need only the member `guarded` run beside those that mostly wait for the cluster.
const transfers = import('./transfer.js');

await part('overview: a healthy cluster', {}, async (page) => {
  await open(page, '');
  await page.getByRole('heading', { name: 'Healthy' }).waitFor();
  expect(await page.locator('.members tbody tr').count(), 3, 'members');
  await page.getByRole('rowheader', { name: '<script>alert(1)</script>' }).waitFor();
  expect(await page.locator('.tile.good').count(), 3, 'members with enough memory');
  await page.locator('.safeguard', { hasText: /Backup ok.*proven/ }).waitFor();
  await page.locator('.safeguard', { hasText: 'Encryption off' }).waitFor();
  await page.locator('.safeguard', { hasText: 'Certificates off' }).waitFor();
  await page.locator('.safeguard', { hasText: /Authentication off.*all keys/ }).waitFor();
  await page.locator('.database', { hasText: /\d KiB in use.*file \d+ KiB, quota [\d.]+ GiB/ }).first().waitFor();
  const timer = setInterval(() => put('/load', 'x').catch(() => {}), 200);
  await page.locator('.chart', { hasText: /Requests[1-9]/ }).waitFor().finally(() => clearInterval(timer));
  await checkAccess(page);
});

await part('overview: on a phone, in the dark', { viewport: { width: 390, height: 844 }, colorScheme: 'dark' }, async (page) => {
  await open(page, '');
  await page.getByRole('heading', { name: 'Healthy' }).waitFor();
  expect(await page.evaluate('document.documentElement.scrollWidth > innerWidth'), false, 'the page is wider than the phone');
  await checkAccess(page);
});

await part('keys: the tree, by keyboard', {}, async (page) => {
  await open(page, '');
  await page.getByRole('link', { name: 'Keys', exact: true }).press('Enter');
  await page.getByRole('link', { name: '/app/', exact: true }).press('Enter');
  await page.getByRole('link', { name: 'web/', exact: true }).press('Enter');
  await page.getByRole('link', { name: 'replicas', exact: true }).press('Enter');
  await page.locator('pre', { hasText: /^3$/ }).waitFor();
  await page.reload();
  await page.locator('pre', { hasText: /^3$/ }).waitFor();
  await page.keyboard.press('/');
  await page.keyboard.press('Control+A');
  await page.keyboard.type('/many/key-000');
  await page.getByRole('link', { name: 'key-0009', exact: true }).waitFor();
  expect(await page.locator('.entries li').count(), 10, 'keys with the prefix');
  await checkAccess(page);
});

await part('keys: markup is shown, not run', {}, async (page) => {
  await open(page, `keys?${new URLSearchParams({ prefix: '<', key: markup })}`);
  await page.locator('pre', { hasText: '<img src=x onerror=alert("value")>' }).waitFor();
  expect(await page.locator('main img, main script').count(), 0, 'elements from the key');
});

await part('keys: more than a page', {}, async (page) => {
  await open(page, 'keys?prefix=/many/');
  await page.getByRole('link', { name: 'key-0099', exact: true }).waitFor();
  expect(await page.locator('.entries li').count(), 100, 'keys of the first page');
  await page.getByRole('button', { name: 'Show more' }).click();
  await page.getByRole('link', { name: 'key-0199', exact: true }).waitFor();
  await page.getByRole('button', { name: 'Show more' }).click();
  await page.getByRole('link', { name: 'key-0249', exact: true }).waitFor();
  expect(await page.getByRole('button', { name: 'Show more' }).count(), 0, 'buttons after the last page');
});

await part('keys: versions and their difference', {}, async (page) => {
  await open(page, 'keys?prefix=/app/web/&key=/app/web/config');
  await page.locator('.timeline').getByText('created').waitFor();
  await page.getByRole('button', { name: 'Difference' }).click();
  await page.locator('del', { hasText: 'color: green' }).waitFor();
  await page.locator('ins', { hasText: 'color: blue' }).waitFor();
  await checkAccess(page);
  await page.getByRole('combobox', { name: 'Version', exact: true }).selectOption({ index: 2 });
  await page.locator('pre', { hasText: '"red"' }).waitFor();
});

await part('keys: what fills a folder', {}, async (page) => {
  for (let times = 0; times < 3; times++) await put('/full/rewritten/key', 'x'.repeat(10_000));
  await put('/full/kept/key', 'x'.repeat(10_000));
  await open(page, 'keys?prefix=/full/');
  const folders = page.getByRole('table', { name: 'Largest folders' });
  await folders.getByRole('row', { name: /rewritten\/ 1 9\.8 KiB 20 KiB 75 %/ }).waitFor();
  const widths = await folders.locator('.bar span').evaluateAll((parts) => parts.map((one) => Math.round(parseFloat(one.style.width))));
  expect(widths.join(), '25,50,25,0', 'percent of live data and history in the bars');
  await checkAccess(page);
  await page.setViewportSize({ width: 390, height: 844 });
  expect(await page.evaluate('document.documentElement.scrollWidth > innerWidth'), false, 'the page is wider than the phone');
  await folders.getByRole('link', { name: 'rewritten/' }).click();
  await page.getByRole('table', { name: 'Largest keys' }).getByRole('row', { name: /key 9\.8 KiB 20 KiB 100 %/ }).waitFor();
});

await part('keys: changes as they happen', {}, async (page) => {
  await open(page, 'keys?prefix=/live/');
  await page.getByText('No key begins with /live/').waitFor();
  await page.getByLabel('show changes live').check();
  await page.getByText('Waiting for changes…').waitFor();
  // The watch may begin a moment later, so that one change alone could be too early.
  const timer = setInterval(() => put('/live/new', 'x').catch(() => {}), 300);
  await page.locator('.changes li', { hasText: '/live/new' }).first().waitFor().finally(() => clearInterval(timer));
  await page.locator('.entries').getByRole('link', { name: 'new', exact: true }).waitFor();
});

await part('keys: a change needs the switch', {}, async (page) => {
  await put('/edit/me', 'before');
  await open(page, 'keys?prefix=/edit/&key=/edit/me');
  await page.locator('pre', { hasText: 'before' }).waitFor();
  expect(await page.getByRole('button', { name: 'Edit', exact: true }).count(), 0, 'buttons without the switch');
  await page.getByLabel('allow changes').check();
  await page.getByRole('button', { name: 'Edit', exact: true }).click();
  await page.getByLabel('New value').fill("it's after");
  await page.getByText("etcdctl put /edit/me 'it'\\''s after'", { exact: true }).waitFor();
  await checkAccess(page);
  await page.getByRole('button', { name: 'Save' }).click();
  await page.locator('pre', { hasText: "it's after" }).waitFor();
  await page.getByRole('button', { name: 'Delete…' }).click();
  await page.getByRole('button', { name: 'Delete it' }).click();
  await page.getByText('No key begins with /edit/').waitFor();
});

await part('keys: bytes that are not text, and a megabyte', {}, async (page) => {
  await put('-odd/\x1b[2J', '\ufeffa\x07\u202eb');
  await put(Buffer.from('-odd/a\xff', 'latin1'), Buffer.from([0xff, 0, 0xfe]));
  await put('-odd/large', 'x '.repeat(1 << 19));
  await put('-odd/' + 'z'.repeat(1 << 20), 'of a long key');
  await open(page, 'keys?prefix=-odd/');
  for (const [name, shown] of [['\\x1b[2J', '\\ufeffa\\x07\\u202eb'], ['\\xff', 'ff 00 fe'], ['z… (1.0 MiB)', 'of a long key'], ['large', 'Only the beginning is shown']]) {
    await page.getByRole('link', { name }).click();
    await page.getByText(shown).waitFor();
  }
  await page.getByText('etcdctl get -- -odd/large').waitFor();
});

await part('keys: any two of many versions', {}, async (page) => {
  for (let version = 1; version <= 25; version++) await put('/often', `value ${version}.`);
  await open(page, 'keys?prefix=/often&key=/often');
  await page.getByRole('button', { name: 'Show older changes' }).click();
  await page.locator('.timeline').getByText('created').waitFor();
  await page.getByRole('combobox', { name: 'Version' }).selectOption({ index: 5 });
  await page.getByRole('button', { name: 'Difference' }).click();
  await page.getByRole('combobox', { name: 'Compared with' }).selectOption({ index: 23 });
  await page.locator('del', { hasText: 'value 1.' }).waitFor();
  await page.locator('ins', { hasText: 'value 20.' }).waitFor();
});

await part('keys: a Kubernetes object', {}, async (page) => {
  await put('/registry/web', readFileSync(new URL('deployment.k8s', import.meta.url)));
  await open(page, 'keys?prefix=/registry/&key=/registry/web');
  await page.locator('pre', { hasText: /kind: Deployment.*replicas: 3.*image: nginx.*containerPort: 80/s }).waitFor();
});

await import('./editing.js');
await import('./drafts.js');
await import('./following.js');

await part('learn: a scene, by keyboard', {}, async (page) => {
  await open(page, 'learn');
  await page.getByRole('link', { name: 'A leader in the minority' }).press('Enter');
  await page.getByText('The network splits.').waitFor();
  await page.getByLabel('Speed').selectOption('fast');
  for (const stop of [2, 3]) {
    await page.getByRole('button', { name: 'Continue' }).press('Enter');
    await page.getByText(`Part ${stop} of 6`, { exact: true }).waitFor();
  }
  await page.getByRole('img', { name: /A: Leader.*D: Leader/ }).waitFor();
  await checkAccess(page);
});

await part('learn: free play on a phone, and its address', { viewport: { width: 390, height: 844 }, colorScheme: 'dark' }, async (page) => {
  await open(page, 'learn?moves=nonsense&tick=0');
  await page.getByText('"nonsense" is not a move').waitFor();
  await page.getByRole('link', { name: 'Start again' }).click();
  const press = (member, name) => page.getByRole('group', { name: `Member ${member}` }).getByRole('button', { name }).click();
  await press('E', 'Stop');
  await press('B', 'Time out');
  for (let tick = 0; tick < 2; tick++) await page.getByRole('button', { name: 'Step' }).click();
  await page.getByText('B has a majority and leads in term 1').waitFor();
  await page.getByLabel('Value to propose').fill('hi');
  await press('B', 'Propose');
  await page.waitForURL(/propose\.B\.hi/);
  await page.reload();
  await page.getByLabel('Speed').selectOption('fast');
  await page.getByRole('button', { name: 'Play' }).click();
  await page.getByRole('list', { name: 'Log of A' }).locator('.committed', { hasText: 'hi' }).waitFor();
  await page.getByRole('button', { name: 'Pause' }).click();
  expect(await page.locator('[aria-label="Log of E"] li').count(), 0, 'entries of the stopped member');
  expect(await page.evaluate('document.documentElement.scrollWidth > innerWidth'), false, 'the page is wider than the phone');
  await checkAccess(page);
});

await part('keys: the v2 store', {}, async (page) => {
  await open(page, 'keys?api=v2');
  await page.getByRole('link', { name: 'services', exact: true }).click();
  await page.getByRole('link', { name: 'web', exact: true }).click();
  await page.locator('pre', { hasText: '10.0.0.1:80' }).waitFor();
  await checkAccess(page);
});

await part('raft: members and their log', {}, async (page) => {
  await open(page, 'raft');
  await page.getByText(/leads in term \d+/).first().waitFor();
  const applied = async () => Number((await page.locator('.log tbody tr').first().locator('td').last().innerText()).replaceAll(',', ''));
  const before = await applied();
  await put('/raft', 'x');
  while ((await applied()) <= before) await page.waitForTimeout(100);
  await checkAccess(page);
});

await part('leases: who holds a lock, who waits', {}, async (page) => {
  const [holder, waiter] = await Promise.all([1, 2].map(() => call('lease/grant', { TTL: 600 })));
  const hex = (lease) => BigInt(lease.ID).toString(16).padStart(16, '0');
  await call('lock/lock', { name: base64('jobs/nightly'), lease: holder.ID });
  call('lock/lock', { name: base64('jobs/nightly'), lease: waiter.ID }).catch(() => {});
  await open(page, 'leases');
  const row = page.getByRole('row', { name: /jobs\/nightly lease/ });
  await row.getByRole('cell', { name: `lease ${hex(holder)}` }).waitFor();
  await row.getByRole('cell', { name: `lease ${hex(waiter)}` }).waitFor();
  await checkAccess(page);
  await page.getByLabel('allow changes').check();
  await page.getByRole('row', { name: new RegExp(`^${hex(holder)}`) }).getByRole('button').click();
  await page.getByRole('button', { name: 'Delete the lease and its keys' }).click();
  await row.getByRole('cell', { name: 'nobody' }).waitFor();
});

await transfers;
await import('./history.js');

await part('log-in: a user with few rights', {}, async (page) => {
  const server = setup.guarded;
  const team = '/team/';
  await put('/team/plan', 'secret', server);
  await call('auth/role/add', { name: 'team' }, server);
  await call('auth/role/grant', { name: 'team', perm: { permType: 'READ', key: base64(team), range_end: base64('/team0') } }, server);
  await call('auth/role/add', { name: 'root' }, server);
  for (const [name, role] of [['root', 'root'], [eve, 'team']]) {
    await call('auth/user/add', { name, password: 'pass' }, server);
    await call('auth/user/grant', { user: name, role }, server);
  }
  await call('auth/enable', {}, server);

  await open(page, 'keys', server);
  await page.getByLabel('Name').fill(eve);
  await page.getByLabel('Password').fill('wrong');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByText('The name or the password is wrong.').waitFor();
  await checkAccess(page);
  await page.getByLabel('Password').fill('pass');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByText('Only the keys that you may read are listed.').waitFor();
  await page.getByRole('link', { name: team, exact: true }).click();
  await page.getByRole('link', { name: 'plan', exact: true }).click();
  await page.locator('pre', { hasText: 'secret' }).waitFor();
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('heading', { name: 'Healthy' }).waitFor();
  const headers = { Authorization: await page.evaluate('sessionStorage.getItem("etcd-token")') };
  const statusOfToken = async () => (await fetch(`${server}/console/data/user`, { headers })).status;
  expect(await statusOfToken(), 200, 'the token before the log-out');
  const ended = page.waitForResponse('**/console/logout');
  await page.getByRole('button', { name: /log out/ }).click();
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  await ended;
  expect(await statusOfToken(), 401, 'the token after the log-out');

  await logIn(page, 'root');
  await page.route('**/console/logout', (route) => route.fulfill({ status: 503, json: { message: 'etcdserver: no leader' } }));
  await page.getByRole('button', { name: /log out/ }).click();
  await page.getByText('may accept it until it expires: etcdserver: no leader').waitFor();
});

await part('security: what may a user do', {}, async (page) => {
  await open(page, 'security', setup.guarded);
  await logIn(page, 'root');
  await page.getByRole('combobox', { name: 'User' }).selectOption(eve);
  await page.getByLabel('Key', { exact: true }).fill('/team/plan');
  await page.getByText('✓ read it').waitFor();
  await page.getByText('✗ not write it').waitFor();
  await page.getByRole('row', { name: `${eve} team read keys that begin with /team/` }).waitFor();
  await page.getByRole('row', { name: `team ${eve} read keys that begin with /team/` }).waitFor();
  await checkAccess(page);
});

await part('security: the check, for root only', {}, async (page) => {
  await open(page, 'security');
  await page.getByRole('heading', { name: /^\d+ failed, \d+ not checked, \d+ passed(, \d+ with a warning)?$/ }).waitFor();
  await page.locator('.check.failed li', { hasText: 'Authentication is on' }).getByText('auth enable').waitFor();
  await page.locator('.check.failed li', { hasText: 'The v2 API is off' }).getByText('<script>alert(1)</script>, ann, bob:').waitFor();
  await checkAccess(page);
  await open(page, 'security', setup.guarded);
  await logIn(page, eve);
  await page.getByText('Only a user with the role root or etcd:monitor may run the security check.').waitFor();
});

await part('traffic: the busiest of all members', { viewport: { width: 390, height: 800 } }, async (page) => {
  await open(page, 'traffic');
  let isBusy = true;
  const load = (async () => {
    while (isBusy) await call('kv/range', { key: base64(`/<b>\n/hot/key`) }, second.Url);
  })();
  try {
    await page.getByRole('rowheader', { name: /^\/<b>.+\/hot\/$/ }).waitFor();
    await page.getByRole('rowheader', { name: '127.0.0.1' }).waitFor();
    expect(await page.evaluate(() => document.documentElement.scrollWidth), 390, 'width of the page');
    await checkAccess(page);
  } finally {
    isBusy = false;
    await load;
  }
});

await part('watches: who sees whose', {}, async (page) => {
  const server = setup.guarded;
  for (const path of ['events', 'events/raft', 'data/watches', 'data/limits', 'data/scenes', 'data/frames?from=0']) expect((await fetch(`${server}/console/${path}`)).status, 401, `${path} without a token`);
  const root = await tokenOf('root');
  const watches = [];
  for (const [token, key] of [[root, '/private'], [await tokenOf(eve), '/team/plan']]) {
    await call('kv/put', { key: base64(`${key}-leased`), lease: (await call('lease/grant', { TTL: 600 }, server, root)).ID }, server, root);
    watches.push(await fetch(`${server}/v3/watch`, { method: 'POST', headers: { Authorization: token }, body: JSON.stringify({ create_request: { key: base64(key) } }) }));
  }
  await open(page, 'leases', server);
  await logIn(page, 'root');
  await page.getByRole('row', { name: /^root at 127.* \/private up to date/ }).waitFor();
  await page.getByRole('rowheader', { name: `${eve} at 127` }).waitFor();
  await checkAccess(page);
  await page.getByRole('button', { name: /log out/ }).click();
  await logIn(page, eve);
  await page.getByRole('rowheader', { name: `${eve} at 127` }).waitFor();
  await page.getByRole('link', { name: '/team/plan-leased' }).waitFor();
  expect(await page.getByText('/private').count(), 0, 'watches and leases of others');
  await Promise.all(watches.map((watch) => watch.body.cancel()));
});

await part('log-in: the token ends while the page is open', {}, async (page) => {
  await open(page, 'leases', setup.guarded);
  await logIn(page, eve);
  await page.getByRole('link', { name: '/team/plan-leased' }).waitFor();
  await call('auth/user/changepw', { name: eve, password: 'pass' }, setup.guarded, await tokenOf('root'));
  await page.getByText('Your log-in has ended.').waitFor();
  await logIn(page, eve);
  await page.getByRole('link', { name: '/team/plan-leased' }).waitFor();
});

await part('backup: a healthy archive, and none', {}, async (page) => {
  const { header } = await put('/saved', 'x');
  await open(page, 'backup');
  await page.getByRole('heading', { name: 'The backup works' }).waitFor();
  // A lease that ends may raise the revision further.
  while (Number(/revision (\d+)/.exec(await page.locator('.verdict').innerText())[1]) < Number(header.revision)) await page.waitForResponse('**/archive/status');
  await page.getByText(/^passed \d{4}-/).waitFor();
  await checkAccess(page);
  await open(page, 'backup', setup.guarded);
  await logIn(page, 'root');
  await page.getByRole('heading', { name: 'This member does not archive' }).waitFor();
  await checkAccess(page);
});

await part('backup: a gap and a problem, on a phone', { viewport: { width: 390, height: 800 }, colorScheme: 'dark', timezoneId: 'Asia/Tokyo' }, async (page) => {
  const span = (from, to) => ({ from_time: String(from * 1000), from_revision: String(from), to_time: String(to * 1000), to_revision: String(to) });
  const problems = [{ message: `failed to write to the archive: ${markup}`, fix: 'mount it' }];
  const json = { member: 'ann', url: 'file:///a b', spans: [span(1, 2), { ...span(5, 9), follows_gap: true }], problems };
  await page.route('**/v3/archive/status', (route) => route.fulfill({ json }));
  await open(page, 'backup');
  await page.getByRole('heading', { name: 'The backup is failing' }).waitFor();
  await page.getByText(`Failed to write to the archive: ${markup}`).waitFor();
  await page.locator('tr.down', { hasText: /09:00:02 revision 2.*09:00:05 revision 5/ }).waitFor();
  await page.getByText("etcdutl archive export 'file:///a b' snapshot.db").waitFor();
  expect(await page.evaluate(() => document.documentElement.scrollWidth), 390, 'width of the page');
  await checkAccess(page);
});

const users = import('./rights.js').then(() => import('./users.js'));

await part('overview: one member killed', {}, async (page) => {
  await open(page, '');
  await page.locator('.members').waitFor();
  process.kill(second.ProcessId, 'SIGKILL');
  await page.getByRole('heading', { name: /^Member bob does not answer at .*: connection refused$/ }).waitFor();
  await page.locator('tr.down', { hasText: 'bob' }).waitFor();
  await page.locator('.verdict.warning', { hasText: 'still serves reads and writes, with 2 of 3 voting members' }).waitFor();
  await page.getByText('timeout 20 systemctl start etcd || journalctl --unit=etcd --lines=50', { exact: true }).first().waitFor();
  await page.getByText('Fix: if the member was started by hand, run its own command').first().waitFor();
  await checkAccess(page);
  await open(page, 'raft');
  await page.locator('.node.down', { hasText: 'bob' }).waitFor();
  await page.locator('.trouble.warning', { hasText: /Member bob does not answer.*still serves/ }).waitFor();
  await page.getByText(/leads in term \d+/).first().waitFor();
  const alarm = (action) => call('maintenance/alarm', { action, memberID: '1', alarm: 'NOSPACE' });
  await alarm('ACTIVATE');
  await page.locator('.trouble.error', { hasText: 'Alarm NOSPACE', hasNotText: 'still serves' }).waitFor();
  await alarm('DEACTIVATE');
});

await part('overview: a member that is silent, then lies', {}, async (page) => {
  // At the address of the member that was killed.
  let metrics = null;
  const liar = createServer((_, response) => metrics && response.setHeader('Content-Type', 'text/plain; charset=none').end(metrics));
  await new Promise((resolve, reject) => liar.on('error', reject).listen(new URL(second.Url).port, '127.0.0.1', resolve));
  try {
    await open(page, '');
    await page.locator('tr.down', { hasText: /bob.*no answer within 3 s/ }).waitFor();
    metrics = 'etcd_server_version{server_version="<script>alert(3)</script>"} 1\n' + 'etcd_debugging_mvcc_keys_total 1e308\n'.repeat(2);
    liar.closeAllConnections();
    await page.getByRole('cell', { name: '<script>alert(3)</script>' }).waitFor();
    expect(await page.locator('.tile:not(.safeguard)', { hasText: 'bob' }).count(), 0, 'memory tiles of a member that does not tell');
    const holding = (mebibytes) => `etcd_server_memory_bytes{use="state"} ${mebibytes << 20}\netcd_server_memory_limit_bytes{use="state"} ${100 << 20}\n`;
    metrics = holding(85);
    await page.locator('.tile.warning', { hasText: /bob 85 % full.*85 MiB in use, limit 100 MiB/ }).waitFor();
    metrics = holding(100);
    await page.locator('.tile.error', { hasText: /bob 100 %.*writes are rejected/ }).waitFor();
    await checkAccess(page);
    metrics = 'etcd_server_id{server_id="bad"} 1\n';
    await page.locator('tr.down', { hasText: 'another member answers there, with the ID bad' }).waitFor();
  } finally {
    liar.close().closeAllConnections();
  }
});

await part('overview: no quorum', {}, async (page) => {
  process.kill(third.ProcessId, 'SIGKILL');
  await open(page, '');
  await page.locator('.verdict.outage').getByRole('heading', { name: /^No quorum: 1 of 3 members answer/ }).waitFor();
  await checkAccess(page);
  await open(page, 'keys?prefix=/app/web/&key=/app/web/replicas');
  await page.locator('pre', { hasText: /^3$/ }).waitFor();
  await page.locator('.trouble.outage', { hasText: 'No quorum: 1 of 3' }).waitFor();
  expect(await page.getByText('still serves').count(), 0, 'promises of service');
  await page.getByLabel('allow changes').check();
  await page.getByRole('button', { name: 'Edit', exact: true }).click();
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('The change may or may not have been made.').waitFor();
  await page.getByRole('link', { name: 'Backup' }).click();
  await page.getByRole('button', { name: 'Download a snapshot' }).click();
  await page.getByText('No file was saved: this member is not known to have all writes').waitFor();
  await page.getByRole('link', { name: 'Security' }).click();
  await page.getByText('Users and roles cannot be read while the cluster has no leader.').waitFor();
  process.kill(first.ProcessId, 'SIGKILL');
  await page.locator('.trouble.error', { hasText: 'This member does not answer.' }).waitFor();
});

await users;
await browser.close();
// A part that has failed may have left a watch open.
process.exit();
