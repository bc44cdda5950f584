using System.Diagnostics;

namespace Fuzz;

/// <summary>Feeds one target, on a thread of its own, and keeps the figures.</summary>
internal sealed class FuzzRun(string name, int seed)
{
    /// <summary>No input may keep a decoder longer. Time on the wall: a long run at low priority has waited for a minute.</summary>
    public static readonly TimeSpan HangLimit = TimeSpan.FromMinutes(10);

    // Ten times the largest message that any target lets pass.
    private const long MostAllocatedBytes = 64 * 1024 * 1024;

    private byte[] _input = [];
    private long _startedAt;

    public string Name => name;

    public long Inputs { get; private set; }

    public long Accepted { get; private set; }

    public TimeSpan Slowest { get; private set; }

    public long LargestAllocation { get; private set; }

    /// <summary>What went wrong; the run ends with it.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether the input under way takes longer than any may.</summary>
    public bool Hangs => Volatile.Read(ref _startedAt) is var started and not 0 && Stopwatch.GetElapsedTime(started) > HangLimit;

    /// <summary>Seed and input, to try it again.</summary>
    public string Input => $"{name}, seed {seed}, input {Inputs}: {Convert.ToBase64String(_input)}";

    /// <summary>Runs until <paramref name="isEnough"/> says so after an input, or something goes wrong.</summary>
    public Task RunAsync(Func<FuzzRun, bool> isEnough) => Task.Factory.StartNew(
        () =>
        {
            using FuzzTarget target = FuzzTarget.All[name]();
            try
            {
                Run(target, isEnough);
            }
            catch (Exception broken)
            {
                Failure = $"{Input}\n{broken}";
            }
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Run(FuzzTarget target, Func<FuzzRun, bool> isEnough)
    {
        foreach (byte[] sample in target.Samples)
            Try(target, sample);
        if (Accepted == 0)
            throw new InvalidOperationException("none of the unharmed samples was accepted, so nothing would be tested");
        var random = new Random(seed);
        while (!isEnough(this))
            Try(target, Mutation.Of(target.Samples, random));
    }

    private void Try(FuzzTarget target, byte[] input)
    {
        _input = input;
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        Volatile.Write(ref _startedAt, Stopwatch.GetTimestamp());
        bool isAccepted = target.Accepts(input);
        TimeSpan took = Stopwatch.GetElapsedTime(_startedAt);
        Volatile.Write(ref _startedAt, 0);
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        if (allocated > MostAllocatedBytes)
            throw new InvalidOperationException($"{input.Length} bytes made the decoder allocate {allocated}");
        Inputs++;
        Accepted += isAccepted ? 1 : 0;
        Slowest = took > Slowest ? took : Slowest;
        LargestAllocation = Math.Max(LargestAllocation, allocated);
    }
}
