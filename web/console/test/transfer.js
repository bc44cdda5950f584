// Deleting, exporting and importing a prefix, and snapshots. The member `guarded` allows 8 operations and 64 KiB in a request.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { base64, call, checkAccess, download, expect, open, part, press, put, putAll, setup, valueOf } from './browser.js';

const server = setup.guarded;
const run = (program, ...words) => execFileSync(program, words, { encoding: 'utf8', env: { DOTNET_ROOT: process.env.DOTNET_ROOT } });
const stored = async (prefix) => (await call('kv/range', { key: base64(`${prefix}/`), range_end: base64(`${prefix}0`) }, server)).kvs ?? [];
const contents = (kvs) => JSON.stringify(kvs.map(({ key, value }) => [key, value]));
const fileOf = (pairs) => JSON.stringify({ kvs: pairs.map(([key, value, lease]) => ({ key: base64(key), value: base64(value), lease })) });
const folder = mkdtempSync(join(tmpdir(), 'etcd-console-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
let files = 0;

/** By a path, because a large buffer takes Playwright up to a minute on a busy machine. */
function choose(page, content) {
  const path = join(folder, `keys-${++files}.json`);
  writeFileSync(path, content);
  return page.locator('[type=file]').setInputFiles(path);
}

async function openWithChanges(page, prefix) {
  await open(page, `keys?prefix=${prefix}`, server);
  await page.getByLabel('allow changes').check();
}

await part('prefix: export, delete and import', {}, async (page) => {
  const everyByte = Buffer.from(Array.from({ length: 256 }, (_, at) => at));
  await putAll(Array.from({ length: 104 }, (_, at) => [`/move/${at}`, at === 0 ? '' : `value ${at}`]), server);
  await put(Buffer.concat([Buffer.from('/move/'), everyByte]), everyByte, server);
  for (const name of ['x', 'y', 'z']) await put(`/move/${name}`, name.repeat(40_000), server);
  await put('/move0', 'a neighbour', server);
  const before = await stored('/move');
  const byEtcdctl = run(setup.etcdctl, `--endpoints=${server}`, '--command-timeout=1m', 'get', '/move/', '--prefix', '-w', 'json');

  await openWithChanges(page, '/move/');
  await page.locator('.entries').waitFor();
  await page.route('**/v3/kv/range', async (route) => {
    if (route.request().postDataJSON().limit > 100) await put('/move/z', 'changed between two pages', server);
    await route.continue();
  });
  expect(readFileSync(await download(page, 'Export'), 'utf8'), byEtcdctl, 'the export');
  await page.unroute('**/v3/kv/range');
  await press(page, 'Close');

  await press(page, 'Delete all…');
  await page.getByText('108 keys begin with /move/').waitFor();
  await put('/move/late', '', server);
  await press(page, 'Delete 108 keys');
  await page.getByText('so nothing was deleted').waitFor();
  await press(page, 'Delete 109 keys');
  await page.getByText('Deleted 109 keys.').waitFor();
  expect(await valueOf('/move0', server), 'a neighbour', 'the key after the prefix');

  await press(page, 'Import…');
  await choose(page, byEtcdctl);
  await press(page, 'Write 108 keys');
  await page.getByText('Imported 108 keys.').waitFor();
  expect(contents(await stored('/move')), contents(before), 'the imported keys');
});

await part('import: a bad file writes nothing', {}, async (page) => {
  const good = { key: base64('/bad/good'), value: base64('x') };
  const after = (entry) => JSON.stringify({ kvs: [good, entry] });
  await openWithChanges(page, '/bad/');
  await press(page, 'Import…');
  for (const [content, message] of [
    ['', 'The file is empty.'],
    [after(good).slice(0, -5), 'not JSON, or it is cut off'],
    ['['.repeat(100_000), 'nested more than 64 deep'],
    [`{"kvs":[${'0,'.repeat(14_000_000)}0]}`, 'more than 14 million values'],
    ['{"/a":"b"}', 'no list "kvs"'],
    ['{"header":{},"count":3}', 'The file has no keys.'],
    [JSON.stringify({ kvs: [good], more: true }), 'without --limit'],
    [after(good), 'The key /bad/good is in the file twice.'],
    [after(null), 'Entry 2 of "kvs" has no "key".'],
    [after({ key: 'YQ==', value: 'hello world' }), 'the value "hello world" is not base64'],
    [after({ key: 'YQ==', Value: 'YQ==' }), 'has the field "Value"'],
    [after({ key: base64('/bad/large'), value: base64('x'.repeat(70_000)) }), /large needs 68 KiB, and .* 64 KiB/],
  ]) {
    await choose(page, content);
    await page.getByRole('alert').getByText(message).waitFor();
  }
  await choose(page, Buffer.from('\ufeff' + fileOf([['/elsewhere', '']]), 'utf16le'));
  await page.getByText('--keys-only?').waitFor();
  await page.getByText('1 key outside of /bad/').waitFor();
  expect((await stored('/bad')).length, 0, 'keys that were written');
});

await part('import: it asks before it overwrites, and says how far it came', {}, async (page) => {
  const pairs = Array.from({ length: 30 }, (_, at) => [`/in/${10 + at}`, 'new']);
  const file = fileOf([...pairs, ['/in/lock', 'held', 7], ['/in/same', 'same']]);
  await putAll([['/in/10', 'old'], ['/in/same', 'same']], server);
  await openWithChanges(page, '/in/');
  const check = async () => {
    await press(page, 'Import…');
    await choose(page, file);
  };
  await check();
  await page.getByText('Stored with another value: 1 key/in/10').waitFor();
  await page.getByLabel('include 1 key that had a lease').waitFor();
  await checkAccess(page);
  await put('/in/20', 'by somebody else', server);
  await press(page, 'Write 29 keys');
  await page.getByText(/after 8 of 29 keys: one of the.*Written: 8 keys, from \/in\/11 to \/in\/18\sNot written: 21 keys/s).waitFor();
  expect(`${await valueOf('/in/10', server)}, ${(await stored('/in')).length}`, 'old, 11', 'the old value, and the number of keys');

  await check();
  await page.getByLabel('overwrite 2 keys').check();
  const replies = [
    (route) => route.fulfill({ status: 429, headers: { 'Retry-After': '0.01' }, json: { message: 'too many requests' } }),
    (route) => route.continue(),
    (route) => route.abort(),
  ];
  await page.route('**/v3/kv/txn', (route) => replies.shift()(route));
  await press(page, 'Write 22 keys');
  await page.getByText(/Written: 8 keys.*Not known whether written: 8 keys, from \/in\/26 to \/in\/33\sNot written: 6 keys/s).waitFor();
  await page.unroute('**/v3/kv/txn');

  await check();
  await press(page, 'Write 14 keys');
  await page.getByText('Imported 14 keys.').waitFor();
  const wanted = JSON.parse(fileOf([...pairs, ['/in/same', 'same']])).kvs;
  expect(contents(await stored('/in')), contents(wanted), 'the keys in the end');
});

await part('backup: a snapshot, whole or not at all', {}, async (page) => {
  let downloads = 0;
  page.on('download', () => downloads++);
  await open(page, 'backup', server);
  const whole = await (await fetch(`${server}/v3/maintenance/snapshot`, { method: 'POST', body: '{}' })).text();
  const withoutChecksum = whole.slice(0, whole.trimEnd().lastIndexOf('\n') + 1);
  for (const [body, message] of [
    [withoutChecksum, 'the download was cut off'],
    [withoutChecksum + '{"error":{"message":"server stopped"}}\n', 'server stopped'],
    [whole.slice(0, 50_000), 'the download was cut off'],
  ]) {
    await page.route('**/v3/maintenance/snapshot', (route) => route.fulfill({ body }), { times: 1 });
    await press(page, 'Download a snapshot');
    await page.getByText(`No file was saved: ${message}.`).waitFor();
  }
  const noLeader = { status: 503, json: { message: 'etcdserver: no leader' } };
  await page.route('**/v3/kv/range', (route) => route.fulfill(noLeader), { times: 1 });
  await press(page, 'Download a snapshot');
  await page.getByText(/No file was saved: this member is not known to have all writes .*--allow-stale/).waitFor();
  const path = await download(page, 'Download a snapshot');
  expect(downloads, 1, 'files');
  const { header } = await call('kv/range', { key: base64('x') }, server);
  const status = JSON.parse(run(setup.etcdutl, 'snapshot', 'status', path, '-w', 'json'));
  expect(status.revision, Number(header.revision), 'the revision of the file');
});
