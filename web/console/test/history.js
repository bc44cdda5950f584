// The timeline of a key and of a prefix, and the way back from a mistake. The cluster archives; the member `guarded` does not.
import { base64, call, checkAccess, expect, open, openKey, part, phone, press, put, putAll, setup, valueOf } from './browser.js';

const rowOf = (page, revision) =>
  page.locator('.timeline tr').filter({ has: page.getByRole('rowheader', { name: revision, exact: true }) });
const revisionOf = async (response) => (await response).header.revision;
const remove = (key, end = '', server = undefined) => call('kv/deleterange', { key: base64(key), range_end: base64(end) }, server);
const compact = async (server) => call('kv/compaction', { revision: await revisionOf(put('/tick', '', server)), physical: true }, server);
const aTime = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/;

await part('history: a deleted key comes back', {}, async (page) => {
  const oldest = await revisionOf(put('/undo/key', 'first'));
  await put('/undo/key', 'second');
  await openKey(page, '/undo/key');
  await press(page, 'Delete…');
  await press(page, 'Delete it');
  await page.locator('.timeline tbody tr:first-child', { hasText: 'deleted' }).getByText(aTime).waitFor();
  await page.locator('pre', { hasText: 'second' }).waitFor();
  await checkAccess(page);

  await open(page, 'keys');
  await page.getByLabel('Keys that begin with').fill('/undo/key');
  await page.getByRole('link', { name: 'the history of this key' }).click();
  await rowOf(page, oldest).getByText('none: authentication was off').waitFor();
  const changes = await page.locator('.timeline tbody td:first-of-type').allInnerTexts();
  expect(changes.join(), 'deleted last value,version 2,created', 'changes');
  await rowOf(page, oldest).getByRole('button').click();
  await page.locator('pre', { hasText: 'first' }).waitFor();
  expect(await page.getByRole('button', { name: /Restore/ }).count(), 0, 'buttons without the switch');
  await page.getByLabel('allow changes').check();
  await press(page, 'Restore this version…');
  await page.getByText('etcdctl put /undo/key first', { exact: true }).waitFor();
  await put('/undo/key', 'theirs');
  await press(page, 'Restore it');
  await page.getByText('Nothing was restored, because the key has changed').waitFor();
  expect(await valueOf('/undo/key'), 'theirs', 'the value of the other writer');
  await rowOf(page, oldest).getByRole('button').click();
  await press(page, 'Restore this version…');
  await page.locator('del', { hasText: 'theirs' }).waitFor();
  await press(page, 'Restore it');
  await page.getByText(`Restored the value of revision ${oldest}.`).waitFor();
  expect(await valueOf('/undo/key'), 'first', 'the restored value');
  await page.locator('.timeline tbody tr').nth(4).waitFor();
});

await part('history: a version with a lease, on a phone', phone, async (page) => {
  const leaseOfKey = async () => (await call('kv/range', { key: base64('/leased/key') })).kvs[0].lease;
  await call('lease/grant', { ID: '77', TTL: 600 });
  await call('kv/put', { key: base64('/leased/key'), value: base64('held'), lease: '77' });
  await remove('/leased/key');
  await openKey(page, '/leased/key');
  await press(page, 'Restore this version…');
  await page.getByText('The key gets the lease 000000000000004d again').waitFor();
  await press(page, 'Restore it');
  await page.getByText('Restored the value').waitFor();
  expect(await leaseOfKey(), '77', 'the lease');

  await remove('/leased/key');
  await openKey(page, '/leased/key');
  await press(page, 'Restore this version…');
  await page.getByText('The key gets the lease').waitFor();
  await call('lease/revoke', { ID: '77' });
  await press(page, 'Restore it');
  await page.getByText('The lease 000000000000004d of this version has ended.').waitFor();
  expect(await page.evaluate(() => document.documentElement.scrollWidth), 390, 'the width of the page');
  await checkAccess(page);
  await press(page, 'Restore it without its lease');
  await page.getByText('Restored the value').waitFor();
  expect(await leaseOfKey(), undefined, 'the lease after its end');
});

await part('history: without an archive, what is unknown', {}, async (page) => {
  const server = setup.guarded;
  await put('/plain/key', 'lost', server);
  await put('/plain/key', 'kept', server);
  await compact(server);
  const newest = await revisionOf(put('/plain/key', 'new', server));
  await open(page, 'keys?prefix=/plain/&key=/plain/key', server);
  await page.getByText(/Other changes up to revision \d+ are unknown: .*no archive/).waitFor();
  expect(await rowOf(page, newest).getByText('unknown').count(), 2, 'unknown cells');
  expect((await page.getByLabel('Version', { exact: true }).locator('option').count()), 2, 'versions');
  expect(await page.getByText('There are no earlier changes').count(), 0, 'claims of a whole history');
});

await part('history: a deleted prefix comes back, also after a compaction', {}, async (page) => {
  await putAll(['a', 'b', 'c', 'd'].map((name) => [`/gone/${name}`, `old ${name}`]));
  const bringBack = async (revision, keys) => {
    await open(page, 'keys?prefix=/gone/');
    await page.getByLabel('allow changes').check();
    await press(page, 'History');
    await rowOf(page, revision).getByText(aTime).waitFor();
    await checkAccess(page);
    await press(page, `Bring back what revision ${revision} deleted`);
    await press(page, `Write ${keys}`);
    await page.getByText(`Brought back ${keys}.`).waitFor();
  };
  await bringBack(await revisionOf(remove('/gone/a', '/gone/c')), '2 keys');

  await call('lease/grant', { ID: '88', TTL: 600 });
  await call('kv/put', { key: base64('/gone/d'), value: base64('old d'), lease: '88' });
  const deletion = await revisionOf(remove('/gone/', '/gone0'));
  await put('/gone/b', 'later');
  await compact();
  await open(page, 'keys?prefix=/gone/&key=/gone/c');
  await rowOf(page, deletion).getByText(aTime).waitFor();
  await page.locator('pre', { hasText: 'old c' }).waitFor();
  await bringBack(deletion, '3 keys');
  const values = await Promise.all(['a', 'b', 'c', 'd'].map((name) => valueOf(`/gone/${name}`)));
  expect(values.join(), 'old a,later,old c,old d', 'the values');
  expect((await call('kv/range', { key: base64('/gone/d') })).kvs[0].lease, '88', 'the lease');
});

await part('history: a gap, and a search that is not asked for', {}, async (page) => {
  const key = base64('/gaps/key');
  const change = (revision, version) => ({ revision, events: [{ kv: { key, version, mod_revision: revision } }] });
  const author = { user: '<b>ann</b>' };
  const created = { ...change(await revisionOf(put('/gaps/key', '')), '1'), unix_millis: '1000', may_be_earlier: true, author };
  const replies = [
    [{ changes: [created] }, { progress: { percent: 1 } }, { changes: [change('9', '5')] }],
    [{ gap: { first_revision: '5', last_revision: '8', reason: 'the bucket is gone', failed: true } }, { changes: [change('2', '1')] }],
  ];
  const starts = [];
  await page.route('**/v3/history/list', (route) => {
    starts.push(route.request().postDataJSON().max_revision);
    return route.fulfill({ body: replies.shift().map((result) => JSON.stringify({ result })).join('\n') });
  });
  await open(page, 'keys?prefix=/gaps/&key=/gaps/key');
  await rowOf(page, created.revision).getByText(/ or earlier$/).waitFor();
  await rowOf(page, created.revision).getByText('<b>ann</b>').waitFor();
  await press(page, 'Show older changes');
  await rowOf(page, '5 to 8').getByText('Changes are unknown: the bucket is gone.').waitFor();
  await page.getByRole('button', { name: 'Read it again' }).waitFor();
  expect(starts.join(), `0,${created.revision - 1}`, 'the revisions at which the page has asked');
  await checkAccess(page);
});
