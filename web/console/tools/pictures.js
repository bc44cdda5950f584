// Pictures of each page of a three-member cluster in each state, in out/pictures. Those that docs/operate/console.md shows are copied to docs/pictures.
// usage: node web/console/tools/pictures.js        THEIRS is an etcd in Go
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, cfssl, etcd, etcdctl, freePorts, kill, need, openBrowser, repository, run, start, startCluster, until, work } from './cluster.js';

const theirs = need(process.env.THEIRS ?? join(repository, '.peers/etcd-3.5/usr/bin/etcd'), './dev setup');
const folder = join(repository, 'out/pictures');
const inTheManual = ['one-killed-overview', 'healthy-learn', 'healthy-keys'];
const markup = '<script>alert(1)</script>';

/** The address of each page, and what is there when it has loaded. */
const pages = {
  overview: ['', '.members'],
  raft: ['raft', '.log'],
  learn: ['learn?scene=partition&tick=13', '.players'],
  keys: ['keys?prefix=/app/&key=/app/config', 'pre'],
  leases: ['leases', '#leases, .notice'],
  traffic: ['traffic', 'main > p:not(.empty)'],
  security: ['security?user=reader&key=/app/config', '#roles, .notice'],
  backup: ['backup', '#snapshot, .problem'],
  search: ['keys?find=config&in=values', '.matches [role=status], .refused'],
};

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const keyFile = JSON.stringify({
  kvs: ['config', 'limits', 'owner', 'quota'].map((name) => ({ key: btoa(`/app/${name}`), value: btoa(markup) }))
});

/** The address of each dialog, and the steps that fill it. */
const dialogs = {
  'new-key': ['keys?prefix=/app/', async (page) => {
    await press(page, 'New key…');
    await page.getByRole('textbox', { name: 'Key', exact: true }).fill('/app/limits');
    await page.getByLabel('New value').fill('{"cpu": 1.10,}');
    await press(page, 'Save');
  }],
  delete: ['keys?prefix=/app/', (page) => press(page, 'Delete all…')],
  export: ['keys?prefix=/app/', (page) => press(page, 'Export')],
  import: ['keys?prefix=/app/', async (page) => {
    await press(page, 'Import…');
    await page.locator('[type=file]').setInputFiles({ name: 'app.json', mimeType: 'application/json', buffer: Buffer.from(keyFile) });
  }],
  user: ['security', (page) => press(page, 'Edit the user reader')],
  role: ['security', (page) => press(page, 'Edit the role app')],
};

const browser = await openBrowser();
const newPage = (options) => browser.newPage({ viewport: { width: 1100, height: 700 }, reducedMotion: 'reduce', ...options });

async function takeAll(state, page, url, names = Object.keys(pages)) {
  for (const name of names) {
    const [address, loaded] = pages[name];
    await page.goto(`${url}/console/${address}`);
    await page.locator(loaded).first().waitFor();
    if (name === 'keys') await page.getByRole('button', { name: 'Difference' }).click();
    await sleep(1500);
    const path = join(folder, `${state}-${name}.png`);
    await page.screenshot({ path, fullPage: true });
    console.log(path);
  }
}

async function takeDialogs(state, page, url) {
  for (const [name, [address, fill]] of Object.entries(dialogs)) {
    await page.goto(`${url}/console/${address}`);
    await page.getByLabel('allow changes').check();
    await fill(page);
    await sleep(700);
    await page.screenshot({ path: join(folder, `${state}-${name}.png`) });
  }
}

async function awaitText(page, address, text) {
  await page.goto(address);
  await page.getByText(text, { exact: true }).first().waitFor({ timeout: 90_000 });
}

/** Keys, users, a lock with a queue, and a watch. */
function furnish(flags) {
  const ask = (...words) => run(etcdctl, [...flags, '--command-timeout=1m', ...words]);
  for (const replicas of [2, 3, 5]) ask('put', '/app/config', JSON.stringify({ image: `web:1.${replicas}`, port: 8080, replicas, zones: ['a', 'b'] }));
  for (const key of ['flags/search', 'nodes/n1', 'owner', markup]) ask('put', `/app/${key}`, markup);
  ask('role', 'add', 'app');
  ask('role', 'grant-permission', 'app', 'read', '/app/', '--prefix');
  for (const [user, role] of [['root', 'root'], ['reader', 'app'], [markup, 'app']]) {
    ask('user', 'add', `${user}:pass`);
    ask('user', 'grant-role', user, role);
  }
  for (const lock of ['/app/locks/nightly', '/app/locks/nightly', '/private/lock']) start(etcdctl, [...flags, 'lock', '--ttl=300', lock]);
  start(etcdctl, [...flags, 'watch', '--prefix', '/app/']);
  return ask;
}

async function ours(page) {
  const { members, url, stop } = await startCluster();
  furnish([`--endpoints=${url}`]);
  const writing = setInterval(() => call(url, 'kv/put', { key: btoa('/load') }).catch(() => {}), 40);
  await awaitText(page, `${url}/console/`, 'Healthy');
  const phone = await newPage({ viewport: { width: 390, height: 844 }, colorScheme: 'dark' });
  await takeAll('phone-dark', phone, url);
  await takeDialogs('phone-dark', phone, url);
  await takeDialogs('healthy', page, url);
  // Until the charts are full.
  await sleep(20_000);
  await takeAll('healthy', page, url);
  await kill(members[2].process);
  await awaitText(page, `${url}/console/`, 'connection refused');
  await sleep(10_000);
  await takeAll('one-killed', page, url);
  await takeAll('phone-one-killed', phone, url, ['overview', 'keys']);
  clearInterval(writing);
  await kill(members[1].process);
  await awaitText(page, `${url}/console/`, /^No quorum/);
  await takeAll('no-quorum', page, url);
  await takeAll('phone-no-quorum', phone, url, ['overview', 'keys']);
  await stop();
}

async function withGoMembers(page) {
  const { url, stop } = await startCluster([etcd, theirs, theirs]);
  furnish([`--endpoints=${url}`]);
  await takeAll('go-members', page, url);
  await stop();
}

/** With mutual TLS and authentication. */
async function withFewRights() {
  const [port, peerPort] = await freePorts(2);
  run(etcdctl, ['pki', 'up', '--members=m1=127.0.0.1,m2=127.0.0.2,m3=127.0.0.3', `--out=${work}/secure`, '--in-place', `--client-port=${port}`, `--peer-port=${peerPort}`]);
  const members = ['m1', 'm2', 'm3'].map((name) => start(etcd, [`--config-file=${work}/secure/${name}/etcd.yaml`]));
  const [origin, certPath, keyPath] = [`https://127.0.0.1:${port}`, `${work}/secure/client/client.pem`, `${work}/secure/client/client-key.pem`];
  const flags = [`--endpoints=${origin}`, `--cacert=${work}/secure/client/ca.pem`, `--cert=${certPath}`, `--key=${keyPath}`];
  await until(async () => run(etcdctl, [...flags, 'put', 'ready', 'yes']));
  furnish(flags)('auth', 'enable');
  start(etcdctl, [...flags, '--user=reader:pass', 'watch', '/app/config']);
  // The JSON API refuses a certificate with a common name.
  const signing = [`-ca=${work}/secure/ca/ca.pem`, `-ca-key=${work}/secure/ca/ca-key.pem`, `-config=${work}/secure/ca/config.json`, '-profile=client'];
  const { cert, key } = JSON.parse(run(cfssl, ['gencert', ...signing, '-'], '{"names":[{"O":"browser"}]}'));
  // The browser does not know the CA that was just made.
  const page = await newPage({ ignoreHTTPSErrors: true, clientCertificates: [{ origin, cert: Buffer.from(cert), key: Buffer.from(key) }] });
  await page.goto(`${origin}/console/`);
  await page.getByLabel('Name').fill('reader');
  await page.getByLabel('Password').fill('pass');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.locator('.members').waitFor();
  // Members list their callers once a minute.
  await awaitText(page, `${origin}/console/security`, 'caller');
  await takeAll('few-rights', page, origin);
  await Promise.all(members.slice(1).map(kill));
  await awaitText(page, `${origin}/console/`, /^No quorum/);
  await page.getByRole('button', { name: /log out/ }).click();
  await page.locator('.trouble.outage').waitFor();
  await page.screenshot({ path: join(folder, 'no-quorum-login.png'), fullPage: true });
}

await Promise.all([withFewRights(), newPage().then(async (page) => (await ours(page), await withGoMembers(page)))]);
mkdirSync(join(repository, 'docs/pictures'), { recursive: true });
for (const name of inTheManual) copyFileSync(join(folder, `${name}.png`), join(repository, `docs/pictures/console-${name}.png`));
await browser.close();
process.exit();
