// The console of a cluster of `etcd init`. It runs in the folder that has the member `a` and the client `app`.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, renameSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { base64, browser, checkAccess, download, expect, first, open, openKey, part, press, setup } from './browser.js';

// This "browser" prints its command line.
const command = '. a/etcdctl.env && BROWSER=echo exec "$0" console --command-timeout=60s';
const etcdctl = spawn('sh', ['-c', command, setup.etcdctl], { stdio: ['ignore', 'pipe', 'inherit'] });
process.on('exit', () => etcdctl.kill());
const lines = createInterface(etcdctl.stdout)[Symbol.asyncIterator]();

const patiently = '. a/etcdctl.env && exec "$0" --dial-timeout=60s --command-timeout=60s "$@"';
const asRoot = (...words) => execFileSync('sh', ['-c', patiently, setup.etcdctl, ...words], { encoding: 'utf8' });

async function printed(pattern) {
  for (let line = await lines.next(); !line.done; line = await lines.next()) {
    if (pattern.test(line.value)) return line.value.trim();
  }
  throw new Error(`etcdctl has ended without ${pattern}`);
}

const address = await printed(/#ticket=/);
const file = await printed(/open\.html$/);

await part('etcdctl console: the page is root', {}, async (page) => {
  expect(statSync(dirname(file)).mode & 0o777, 0o700, 'rights on the folder with the ticket');
  await page.goto(`file://${file}`, { waitUntil: 'commit' });
  await page.locator('.safeguard', { hasText: /Certificates ok.*renew/ }).waitFor();
  await page.locator('.safeguard', { hasText: 'Backup ok' }).waitFor();
  await page.locator('.safeguard', { hasText: 'Authentication ok' }).waitFor();
  expect(await page.locator('.user').innerText(), 'root', 'the user');
  expect(new URL(page.url()).hash, '', 'what is left of the ticket');
  await checkAccess(page);
  await open(page, 'keys?prefix=/app/&key=/app/plan', new URL(address).origin);
  await page.locator('pre', { hasText: 'secret' }).waitFor();
  await page.locator('.timeline tr', { hasText: 'created' }).waitFor();
  // The archive has its first base, so it gets these changes. The part that undoes the deletion comes later.
  asRoot('put', '/app/lost', 'precious');
  asRoot('del', '/app/lost');
  asRoot('compaction', '--physical', String(JSON.parse(asRoot('put', '/tick', 'x', '-w', 'json')).header.revision));
  await page.getByRole('link', { name: 'Security' }).click();
  await page.getByRole('heading', { name: /\d+ passed/ }).waitFor();
  await page.locator('[aria-labelledby=clients] tr', { hasText: /app.*in 89 days.*[0-9a-f]{32}/ }).waitFor();
  await page.locator('.cluster-name', { hasText: /^aID [0-9a-f]+$/ }).waitFor();
  await checkAccess(page);
  await page.getByRole('link', { name: 'Backup' }).click();
  expect(statSync(await download(page, 'Download a snapshot')).size % 512, 32, 'bytes of the checksum');

  renameSync('a/etcd.yaml', 'moved.yaml');
  // Doctor makes the member check its files at once.
  spawnSync('sh', ['-c', '. a/etcdctl.env && "$0" doctor', setup.etcdctl]);
  await page.setViewportSize({ width: 390, height: 800 });
  await open(page, '', new URL(address).origin);
  await page.locator('.verdict', { hasText: /Cause: .*etcd\.yaml.*Fix: / }).waitFor();
  expect(await page.evaluate(() => document.documentElement.scrollWidth), 390, 'the width on a phone');
  renameSync('moved.yaml', 'a/etcd.yaml');
});

await part('etcdctl console: an address works once', {}, async (page) => {
  await page.goto(address);
  await page.getByRole('heading', { name: 'This tab has no access' }).waitFor();
  await checkAccess(page);
  await page.goto(await printed(/#ticket=/));
  await page.locator('.members').waitFor();
  etcdctl.kill('SIGINT');
  expect((await once(etcdctl, 'exit'))[0], 0, 'the exit code');
  expect(existsSync(file), false, 'the file with the ticket is left');
  await page.locator('.safeguard', { hasText: 'Certificates not checked' }).waitFor();
});

const clientCertificates = [{ origin: first.Url, certPath: 'app/client.pem', keyPath: 'app/client-key.pem' }];
await part('a certificate in the browser counts only for the console', { clientCertificates, ignoreHTTPSErrors: true }, async (page) => {
  const other = createServer((_, response) => response.end('another site')).listen(0, '127.0.0.1');
  await once(other, 'listening');
  await page.goto(`http://127.0.0.1:${other.address().port}/`);
  const request = { method: 'POST', mode: 'no-cors', credentials: 'include', body: JSON.stringify({ key: base64('/app/plan') }) };
  await page.evaluate(([url, init]) => fetch(url, init).then(() => {}), [`${first.Url}/v3/kv/deleterange`, request]);

  await open(page, 'keys');
  await page.getByText('Only the keys that you may read are listed.').waitFor();
  await page.getByRole('link', { name: '/app/', exact: true }).click();
  await page.getByRole('link', { name: 'plan', exact: true }).click();
  await page.locator('pre', { hasText: 'secret' }).waitFor();
});

const asApp = { clientCertificates, ignoreHTTPSErrors: true };
await part('over TLS, a compacted deletion has its user and is undone', asApp, async (page) => {
  await openKey(page, '/app/lost');
  await page.locator('.timeline tbody tr:first-child', { hasText: /deleted.*\d\d:\d\d:\d\d.*root/ }).waitFor();
  await page.locator('pre', { hasText: 'precious' }).waitFor();
  await press(page, 'Restore this version…');
  await press(page, 'Restore it');
  await page.locator('.timeline tbody tr:first-child', { hasText: /created.*app/ }).waitFor();
  expect(asRoot('get', '/app/lost', '--print-value-only'), 'precious\n', 'the value');
  await checkAccess(page);
});

await part('over TLS, the page and its draft outlast a restart of the member', asApp, async (page) => {
  await openKey(page, '/app/plan');
  await page.getByLabel('show changes live').check();
  await press(page, 'Edit');
  await page.getByLabel('New value').fill('typed before');
  process.kill(first.ProcessId, 'SIGKILL');
  await page.getByText('The watch has stopped').waitFor();
  await press(page, 'Save');
  await page.getByText('The change may or may not have been made.').waitFor();
  await page.getByText('The list may be old.').waitFor();

  const member = spawn(setup.etcd, ['--config-file', 'a/etcd.yaml'], { stdio: 'ignore' });
  process.on('exit', () => member.kill('SIGKILL'));
  asRoot('put', '/app/after', 'x');
  await page.locator('.entries').getByRole('link', { name: 'after', exact: true }).waitFor();
  await page.getByText(/The watch has stopped|may be old/).first().waitFor({ state: 'detached' });
  await press(page, 'Save');
  await page.locator('pre', { hasText: 'typed before' }).waitFor();
});

await browser.close();
process.exit();
