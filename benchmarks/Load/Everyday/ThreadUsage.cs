namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>What one thread has used. Switches are the voluntary and the involuntary ones.</summary>
internal sealed record ThreadUsage(string Name, long CpuNanoseconds, long Switches);
