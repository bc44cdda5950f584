// Lists that follow changes and a member's absence, large folders, and many leases.
import { base64, call, checkAccess, expect, open, part, press, put, putAll } from './browser.js';

await part('keys: a search follows a deletion', {}, async (page) => {
  await putAll([['/found/needle-1', ''], ['/found/needle-2', ''], ['/found/hay', '']]);
  await open(page, 'keys?prefix=/found/&find=needle');
  await page.getByLabel('allow changes').check();
  await page.getByText('2 matches in 3 keys').waitFor();
  await page.getByRole('link', { name: 'needle-1', exact: true }).click();
  await press(page, 'Delete…');
  await press(page, 'Delete it');
  await page.getByText('1 match in 2 keys').waitFor();
  expect(await page.locator('.entries').innerText(), 'needle-2', 'the list');
});

await part('keys: the count and size of a large folder', {}, async (page) => {
  for (let from = 0; from < 2500; from += 100) {
    const keys = Array.from({ length: 100 }, (_, at) => base64(`/large/${from + at}`));
    await call('kv/txn', { success: keys.map((key) => ({ request_put: { key, value: base64('x'.repeat(100)) } })) });
  }
  await open(page, 'keys?prefix=/large/');
  await page.getByText(/2,500 keys: \d+ KiB live/).waitFor();
  await page.getByLabel('show changes live').check();
  await call('kv/deleterange', { key: base64('/large/1'), range_end: base64('/large/2') });
  await page.getByText(/1,389 keys: /).waitFor();
});

await part('leases: one among many, by the ID of etcdctl', {}, async (page) => {
  // Leases are listed by their ends, so this one is beyond the first 200. It holds a lock for which one of those waits.
  const [holder, waiter] = [String(0x0abc_0000_0000_0001n), '1001'];
  const others = Array.from({ length: 210 }, (_, at) => String(1001 + at));
  await Promise.all([call('lease/grant', { ID: holder, TTL: 9000 }), ...others.map((ID) => call('lease/grant', { ID, TTL: 500 }))]);
  await call('kv/put', { key: base64('many/lock/abc000000000001'), lease: holder });
  await call('kv/put', { key: base64('many/lock/3e9'), lease: waiter });
  try {
    await open(page, 'leases');
    await page.getByText(/the first 200 of 21\d/).waitFor();
    await page.getByLabel('Lease ID').fill('0abc000000000001');
    await page.getByText(/1 found among 21\d/).waitFor();
    await page.getByRole('rowheader', { name: '0abc000000000001', exact: true }).waitFor();
    await page.getByLabel('Lease ID').fill('00000000000003e9');
    await page.getByRole('rowheader', { name: '00000000000003e9', exact: true }).waitFor();
    await page.getByRole('row', { name: 'many/lock lease 0abc000000000001 lease 00000000000003e9' }).waitFor();
    await checkAccess(page);
  } finally {
    await Promise.all([holder, ...others].map((ID) => call('lease/revoke', { ID })));
  }
});

await part('pages: an error goes when its cause has gone', {}, async (page) => {
  await put('/again/key', 'x');
  const pages = [
    ['keys?prefix=/again/', '**/v3/kv/range', '.entries'],
    ['keys?prefix=/again/', '**/v3/space/usage', '.usage h2'],
    ['keys?prefix=/again/&key=/again/key', '**/v3/kv/range', 'pre'],
    ['keys?prefix=/again/&key=/again/key', '**/v3/history/list', '.timeline table'],
    ['keys?api=v2', '**/v2/keys/', '.entries'],
    ['security', '**/console/data/security', '.security .verdict'],
    ['learn', '**/console/data/scenes', '.players'],
  ];
  for (const [address, request, content] of pages) {
    await page.route(request, (route) => route.abort());
    await open(page, address);
    const error = page.getByText(/the member does not answer|Failed to fetch/i).first();
    await error.waitFor();
    await page.unroute(request);
    await page.locator(content).first().waitFor();
    await error.waitFor({ state: 'detached' });
  }
});
