// Keeps writing a leased key and prints the version of each event on it, for ClientLibrary.cs. The library reconnects by itself.
// Arguments: ENDPOINTS CA CERTIFICATE KEY [USER PASSWORD].
'use strict';

const { readFileSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Etcd3 } = require('etcd3');

const [endpoints, ca, certificate, key, username, password] = process.argv.slice(2);
const sizes = [10, 3000, 10, 20000];

function report(error) {
  console.log(new Date().toISOString(), error.message);
}

function connect() {
  return new Etcd3({
    hosts: endpoints.split(',').map(endpoint => `https://${endpoint}`),
    credentials: { rootCertificate: readFileSync(ca), certChain: readFileSync(certificate), privateKey: readFileSync(key) },
    auth: username && { username, password },
    // A call that logs in again during the trial call of a half-open circuit breaker waits for itself, so passwords go without breakers.
    faultHandling: username && { host: () => ({ execute: async call => call() }) },
    defaultCallOptions: call => (call.isStream ? {} : { deadline: Date.now() + 5000 }),
  });
}

// A restarted member has forgotten the token and cancels the watch. The library keeps that token, so a new client is needed.
function watch(startRevision) {
  const client = connect();
  let next = startRevision;
  const watcher = client.watch().key('/npm-etcd3').startRevision(String(next)).watcher();
  watcher.on('data', response => {
    for (const { kv } of response.events) {
      console.log('event', kv.version);
      next = Number(kv.mod_revision) + 1;
    }
  });
  watcher.on('disconnected', report);
  watcher.once('error', error => {
    if (!error.message.includes('invalid auth token')) throw error;
    report(error);
    client.close();
    watch(next);
  });
}

async function main() {
  const client = connect();
  watch(1);
  const lease = client.lease(60);
  lease.on('lost', error => {
    throw error;
  });
  for (let number = 0; ; number++) {
    await lease.put('/npm-etcd3').value('v'.repeat(sizes[number % sizes.length])).exec().catch(report);
    await sleep(500);
  }
}

main();
