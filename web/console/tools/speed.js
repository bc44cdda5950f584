// What the console costs a cluster of three, and how fast it appears. Linux only.
// usage: node web/console/tools/speed.js pages [ROUNDS]     Put throughput with no page and with ten, in turn
//        node web/console/tools/speed.js keys [COUNT]       time to the first picture with that many keys under one prefix
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { call, need, openBrowser, startCluster, work } from './cluster.js';

const loadSeconds = 3;
const idleSeconds = 8;
const median = (values) => values.toSorted((left, right) => left - right)[values.length >> 1];

/**
 * The requests of ten visible pages: four overviews, and two each of Raft, Learn (playing) and Watches.
 * Not from a browser: its drawing would take the cores of the servers, which it does not share in real use.
 */
function openPages(url) {
  const read = (path) =>
    get(`${url}/console/${path}`, (response) => {
      if (response.statusCode !== 200) throw new Error(`${path}: status ${response.statusCode}`);
      response.resume();
    }).on('error', () => {});
  const every = (pause, ask) => (ask(), setInterval(ask, pause));
  const streams = [...Array(10).fill('events'), 'events/raft', 'events/raft'].map(read);
  const timers = [1, 2].flatMap(() => [
    every(2000, () => read('data/watches')),
    every(5000, () => call(url, 'lease/leases', {}).catch(() => {})),
    every(12_000, () => read('data/frames?from=500')),
  ]);
  return () => (timers.forEach(clearInterval), streams.forEach((stream) => stream.destroy()));
}

/** On a new cluster, because a member goes on looking for a minute after its last page was closed. */
async function measure(hasPages, how) {
  const { members, url, stop } = await startCluster();
  const { leader } = await call(url, 'maintenance/status', {});
  const ids = await Promise.all(members.map(async (member) => (await call(member.url, 'maintenance/status', {})).header.member_id));
  const leaderUrl = members[ids.indexOf(leader)].url;
  const close = hasPages && openPages(leaderUrl);
  await sleep(300);
  const result = await how(leaderUrl, members);
  if (close) close();
  await stop();
  return result;
}

/** The Put load of benchmarks/Load: 500 calls at a time with 256 bytes each. */
async function putsPerSecond(url) {
  const request = Buffer.concat([Buffer.from('\x0a\x09bench/put\x12\x80\x02', 'latin1'), Buffer.alloc(256, 'v')]);
  const frame = join(work, 'put.bin');
  writeFileSync(frame, Buffer.concat([Buffer.from([0, 0, 0, request.length >> 8, request.length & 255]), request]));
  const words = ['-D', loadSeconds, '-c', 10, '-m', 50, '-d', frame, '-H', 'content-type: application/grpc', '-H', 'te: trailers', `${url}/etcdserverpb.KV/Put`];
  await promisify(execFile)(need('h2load', './dev setup'), words.map(String));
  return Math.round((await call(url, 'maintenance/status', {})).header.revision / loadSeconds);
}

/** Of one core, by all members together. /proc counts hundredths of a second. */
async function idlePercent(_, members) {
  const used = () => members.flatMap((member) => readFileSync(`/proc/${member.process.pid}/stat`, 'utf8').split(' ').slice(13, 15)).reduce((sum, ticks) => sum + Number(ticks), 0);
  const before = used();
  await sleep(1000 * idleSeconds);
  return ((used() - before) / idleSeconds).toFixed(1);
}

async function pages(rounds = 9) {
  const ratios = [];
  for (let round = 0; round < rounds; round++) {
    const rates = new Map();
    for (const hasPages of round % 2 ? [true, false] : [false, true]) rates.set(hasPages, await measure(hasPages, putsPerSecond));
    ratios.push(rates.get(true) / rates.get(false));
    console.log(`puts/s: ${rates.get(false)} with no page, ${rates.get(true)} with ten: ${ratios.at(-1).toFixed(3)}`);
  }
  console.log(`median ratio: ${median(ratios).toFixed(3)}`);
  const [without, withPages] = await Promise.all([false, true].map((hasPages) => measure(hasPages, idlePercent)));
  console.log(`three idle members use ${without} % of a core with no page, ${withPages} % with ten`);
}

async function keys(count = 1_000_000) {
  const { url } = await startCluster();
  let next = 0;
  const putOfNext = () => ({ request_put: { key: btoa(`/many/${String(next++).padStart(8, '0')}`), value: 'dg==' } });
  await Promise.all(Array.from({ length: 8 }, async () => {
    while (next < count) await call(url, 'kv/txn', { success: Array.from({ length: Math.min(125, count - next) }, putOfNext) });
  }));
  console.log(`${(await call(url, 'kv/range', { key: btoa('/many/'), range_end: btoa('/many0'), count_only: true })).count} keys`);
  const browser = await openBrowser();
  for (const [address, loaded] of [['', '.members'], ['keys', '.entries'], ['keys?prefix=/many/', '.entries']]) {
    const times = [];
    let bytes = 0;
    for (let round = 0; round < 3; round++) {
      // Each has an empty cache.
      const page = await browser.newPage();
      await page.addInitScript((selector) => new MutationObserver(() => (window.shownAt ||= document.querySelector(selector) && performance.now())).observe(document, { childList: true, subtree: true }), loaded);
      await page.goto(`${url}/console/${address}`);
      await page.locator(loaded).waitFor();
      times.push(Math.round(await page.evaluate(() => window.shownAt)));
      bytes = await page.evaluate(() => performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0));
      await page.close();
    }
    console.log(`/console/${address}: first picture after ${times.join(', ')} ms, ${bytes} bytes over the wire`);
  }
  await browser.close();
}

const [, , what, number] = process.argv;
if (!['pages', 'keys'].includes(what) || !/^[1-9]\d*$/.test(number ?? '1')) {
  console.error('usage: speed.js pages [ROUNDS] | keys [COUNT]');
  process.exit(2);
}
await { pages, keys }[what](number && Number(number));
process.exit();
