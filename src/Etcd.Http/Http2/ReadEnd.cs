using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Etcd.Http.Http2;

/// <summary>Waits for a read without taking its result: throwing the exception of a failed one takes as long as several requests.</summary>
internal readonly struct ReadEnd(ValueTask<ReadResult> reading) : ICriticalNotifyCompletion
{
    public bool IsCompleted => reading.IsCompleted;

    public ReadEnd GetAwaiter() => this;

    public void GetResult()
    {
    }

    public void OnCompleted(Action continuation) => reading.GetAwaiter().OnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation) => reading.GetAwaiter().UnsafeOnCompleted(continuation);
}
