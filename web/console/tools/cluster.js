// Members on this machine and a browser, for pictures.js and speed.js. BIN is the folder with our programs, CHROMIUM the browser.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { chromium } from 'playwright-core';

export const repository = resolve(import.meta.dirname, '../../..');
export const work = mkdtempSync(join(tmpdir(), 'etcd-console-'));

const children = [];
process.on('SIGINT', () => process.exit(130));
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
});

/** The path of a program; ends with the cure if it is missing. */
export function need(program, cure) {
  const found = process.env.PATH.split(delimiter).map((folder) => resolve(program.includes('/') ? '' : folder, program)).find(existsSync);
  if (found) return found;
  console.error(`${program} is missing: run ${cure}`);
  process.exit(1);
}

export const [etcd, etcdctl, cfssl] = ['etcd', 'etcdctl', 'cfssl'].map((name) => need(resolve(process.env.BIN ?? join(repository, 'out/bin'), name), './dev publish'));
export const openBrowser = () => chromium.launch({ executablePath: need(process.env.CHROMIUM ?? 'chromium', './dev setup') });

// Settings for a real cluster must not reach these programs.
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('ETCD')));

export const run = (program, words, input) => execFileSync(program, words, { env, input, encoding: 'utf8', stdio: 'pipe' });

export function start(program, words) {
  children.push(spawn(program, words, { env, stdio: 'ignore' }));
  return children.at(-1);
}

export async function kill(child) {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

export async function freePorts(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

/** One member for each program, named m1, m2, … */
export async function startCluster(programs = [etcd, etcd, etcd]) {
  const folder = mkdtempSync(join(work, 'cluster-'));
  const urls = (await freePorts(2 * programs.length)).map((port) => `http://127.0.0.1:${port}`);
  const members = programs.map((program, at) => ({ program, name: `m${at + 1}`, url: urls[2 * at], peer: urls[2 * at + 1] }));
  for (const member of members) {
    member.process = start(member.program, [
      `--name=${member.name}`, `--data-dir=${join(folder, member.name)}`, `--listen-client-urls=${member.url}`, `--advertise-client-urls=${member.url}`,
      `--listen-peer-urls=${member.peer}`, `--initial-advertise-peer-urls=${member.peer}`, `--initial-cluster=${members.map((one) => `${one.name}=${one.peer}`)}`,
      '--quota-backend-bytes=8589934592',
    ]);
  }
  for (const { url } of members) await until(async () => (await fetch(`${url}/health`)).ok);
  const stop = async () => {
    await Promise.all(members.map((member) => kill(member.process)));
    rmSync(folder, { recursive: true });
  };
  return { members, url: members[0].url, stop };
}

/** Tries for a minute and a half. */
export async function until(holds) {
  const end = Date.now() + 90_000;
  while (!(await holds().catch(() => false))) {
    if (Date.now() > end) throw new Error(`waited in vain for ${holds}`);
    await new Promise((done) => setTimeout(done, 100));
  }
}

export async function call(url, path, request) {
  const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(request) });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}
