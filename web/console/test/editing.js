// Creating and finding keys, and how values are shown.
import { checkAccess, expect, open, part, phone, press, put, putAll, valueOf } from './browser.js';

await part('keys: a new key overwrites none', {}, async (page) => {
  await put('/new/taken', 'mine');
  await open(page, 'keys?prefix=/new/');
  await page.getByRole('button', { name: 'Export' }).waitFor();
  expect(await page.getByRole('button', { name: /New key|Import|Delete/ }).count(), 0, 'buttons without the switch');
  await page.getByLabel('allow changes').check();
  await press(page, 'New key…');
  await page.getByRole('textbox', { name: 'Key', exact: true }).fill('/new/taken');
  await page.getByLabel('New value').fill('yours');
  await press(page, 'Save');
  await page.getByText('This key exists already').waitFor();
  expect(await valueOf('/new/taken'), 'mine', 'the value that was there');
  await page.getByRole('textbox', { name: 'Key', exact: true }).fill('/new/grüße');
  await press(page, 'Save');
  await page.locator('pre', { hasText: 'yours' }).waitFor();
  expect(await valueOf('/new/grüße'), 'yours', 'the new value');
  await page.getByText('Created in revision').waitFor();

  // As a command, this prefix would be the empty one.
  await put('\0/binary', '');
  await open(page, 'keys?prefix=%00/');
  await page.getByLabel('allow changes').check();
  await press(page, 'Delete all…');
  await page.getByRole('dialog').getByText('a shell cannot pass a NUL byte').waitFor();
  await press(page, 'Delete 1 key');
  await page.getByText('Deleted 1 key.').waitFor();
});

await part('keys: JSON as it is stored, and a warning for broken JSON', {}, async (page) => {
  const stored = '{"z":1.10,"2":[12345678901234567890,1E3,{},[]],"z":"\\u00e9\\/ \\"{,","1":{"a":null,"b":"1.10"}}';
  await put('/json', stored);
  await open(page, 'keys?prefix=/json&key=/json');
  const json = ['{', '  "z": 1.10,', '  "2": [', '    12345678901234567890,', '    1E3,', '    {},', '    []', '  ],'];
  json.push('  "z": "\\u00e9\\/ \\"{,",', '  "1": {', '    "a": null,', '    "b": "1.10"', '  }', '}');
  expect(await page.locator('pre').textContent(), json.join('\n'), 'the JSON view');
  await press(page, 'YAML');
  const yaml = ['z: 1.10', "'2':", '  - 12345678901234567890', '  - 1E3', '  - {}', '  - []'];
  yaml.push('z: é/ "{,', "'1':", '  a: null', "  b: '1.10'", '');
  expect(await page.locator('pre', { hasText: /^z/ }).textContent(), yaml.join('\n'), 'the YAML view');

  await page.getByLabel('allow changes').check();
  await press(page, 'Edit');
  await page.getByLabel('New value').fill('{"z":1,}');
  await press(page, 'Save');
  await page.getByText('This is not valid JSON.').waitFor();
  expect(await valueOf('/json'), stored, 'the value after the warning');
  await press(page, 'Save it anyway');
  await page.locator('pre', { hasText: '{"z":1,}' }).waitFor();
  await press(page, 'Edit');
  await page.getByLabel('New value').fill('{"z":1,,}');
  await press(page, 'Save');
  await page.getByText('This is not valid JSON.').waitFor();
});

await part('keys: a value low in a long list is in view', {}, async (page) => {
  await put('/many/key-0095', 'line\n'.repeat(300));
  const isInView = (locator) => locator.evaluate((element) => {
    const { top, bottom } = element.getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight;
  });
  await open(page, 'keys?prefix=/many/');
  for (const viewport of [{ width: 1280, height: 600 }, { ...phone.viewport, height: 500 }]) {
    await page.setViewportSize(viewport);
    const entry = page.getByRole('link', { name: 'key-0095', exact: true });
    await entry.click();
    await page.locator('pre').waitFor();
    expect(await isInView(page.getByRole('heading', { name: '/many/key-0095' })), true, `the value at a width of ${viewport.width}`);
    await page.getByRole('link', { name: 'Close' }).click();
    await page.locator('pre').waitFor({ state: 'detached' });
    expect(await isInView(entry), true, 'the key after its value was closed');
  }
});

await part('keys: search by substring', {}, async (page) => {
  await putAll([['/many/with-NEEDLE-inside', ''], ['/many/x', 'a needle'], ['/many0needle', '']]);
  await open(page, 'keys?prefix=/many/');
  const box = page.getByLabel('Keys that contain');
  await box.fill('needle');
  await page.getByText('1 match in 252 keys').waitFor();
  await page.getByLabel('also in values').check();
  await page.getByText('2 matches in 252 keys').waitFor();
  await page.getByRole('link', { name: 'x', exact: true }).click();
  await page.locator('pre', { hasText: 'a needle' }).waitFor();

  // The second page never arrives.
  await page.route('**/v3/kv/range', (route) => route.request().postDataJSON().limit > 100 || route.continue());
  await box.fill('y-00');
  await page.getByText('100 matches in the first 100 of 252 keys').waitFor();
  await box.fill('7');
  await page.getByText('19 matches in the first 100 of 252 keys').waitFor();
  const cancelled = page.waitForEvent('requestfailed');
  await press(page, 'Stop');
  await cancelled;
  await page.unroute('**/v3/kv/range');
  await press(page, 'Search further');
  await page.getByText('43 matches in 252 keys').waitFor();
  await checkAccess(page);
});
