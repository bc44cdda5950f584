// Start it twice: the second one waits until the first has finished, or 15 s after it has crashed.
using Etcd.Client;

using var client = new EtcdClient(args is [var address] ? address : "etcd://127.0.0.1:2379");
Console.WriteLine("waiting for the lock");
await using IEtcdLock held = await client.LockAsync("jobs/nightly");

// The token grows with each holder. A database that remembers the greatest one can reject a holder that has lost the lock.
Console.WriteLine($"working, with token {held.FencingToken}");
await Task.Delay(TimeSpan.FromSeconds(1), held.Lost);
Console.WriteLine("done");
