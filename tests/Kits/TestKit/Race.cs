using System.Collections.Concurrent;
using CsCheck;

namespace Etcd.TestKit;

/// <summary>Runs random operations on a subject from real threads, and checks it afterwards. CsCheck shrinks a failing mix.</summary>
/// <remarks>Threads start microseconds apart, and a race lasts nanoseconds. So each operation walks a row of subjects, and waits
/// briefly at each one for another thread.</remarks>
public static class Race
{
    /// <param name="check">Throws if the subject is wrong, and ends it.</param>
    /// <param name="operations">Each stands for one thread, and so never runs beside itself.</param>
    public static void Run<T>(Func<T> create, Action<T> check, int subjects, params (string Name, Action<T> Run)[] operations)
    {
        GenOperation<Row<T>>[] steps =
            [.. operations.Select(each => Gen.Const(each.Name).Operation<Row<T>>(static name => name, (row, _) => row.Walk(each.Run)))];
        Gen.Const(() => new Row<T>([.. Enumerable.Range(0, subjects).Select(_ => create())], check)).SampleParallel(
            steps,
            equal: static (parallel, sequential) => parallel.Failure.Value + sequential.Failure.Value == "",
            print: static row => row.Failure.Value,
            maxSequentialOperations: 3, maxParallelOperations: 4, threads: 2, iter: Tier.IsLong ? 5000 : 150);
    }

    private sealed class Row<T>(T[] subjects, Action<T> check)
    {
        private const int MostSpins = 100;

        private readonly int[] _visitors = new int[subjects.Length];
        private readonly ConcurrentDictionary<Action<T>, Lock> _threads = new();

        /// <summary>Empty if all subjects are right.</summary>
        public Lazy<string> Failure { get; } = new(() => Record.Exception(() => Array.ForEach(subjects, check))?.Message ?? "");

        public void Walk(Action<T> operation)
        {
            using Lock.Scope thread = _threads.GetOrAdd(operation, static _ => new Lock()).EnterScope();
            for (int i = 0; i < subjects.Length; i++)
            {
                Interlocked.Increment(ref _visitors[i]);
                for (int spins = 0; spins < MostSpins && Volatile.Read(ref _visitors[i]) < 2; spins++)
                    Thread.SpinWait(1);
                Thread.SpinWait(Random.Shared.Next(1 << (i % 5)));
                operation(subjects[i]);
                Interlocked.Decrement(ref _visitors[i]);
            }
        }
    }
}
