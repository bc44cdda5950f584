namespace Etcd.Foundation.Diagnostics;

/// <summary>One thread of this process, and what it does.</summary>
/// <param name="Id">Of the kernel, as debuggers and <c>top -H</c> show it.</param>
/// <param name="Name">At most 15 letters: the kernel keeps no more.</param>
/// <param name="State">As <c>ps</c> shows it: R runs, S sleeps, D waits for the disk.</param>
/// <param name="CpuTime">Since its start.</param>
/// <param name="WaitsIn">The system call with its file, and the kernel's function; empty while it runs, and where the kernel does not tell.</param>
public sealed record WorkingThread(string Id, string Name, string State, TimeSpan CpuTime, string WaitsIn);
