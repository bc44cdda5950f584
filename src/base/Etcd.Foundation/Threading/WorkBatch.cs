namespace Etcd.Foundation.Threading;

/// <summary>Something to be done once after many small pieces of work, such as sending what they wrote to one client.</summary>
public interface IBatchEnd
{
    void OnBatchEnd();
}

/// <summary>Many small pieces of work that one thread does in a row.</summary>
/// <remarks>The thread's loop says where the batch begins and ends; code that runs in it may put things off until its end.</remarks>
public static class WorkBatch
{
    [ThreadStatic]
    private static State? t_state;

    public static void Begin() => (t_state ??= new State()).Depth++;

    /// <summary>Does what was put off, unless this batch is part of another.</summary>
    public static void End()
    {
        State state = t_state!;
        try
        {
            if (state.Depth == 1)
                Finish(state);
        }
        finally
        {
            state.Depth--;
        }
    }

    /// <summary>Puts something off to the end of this thread's batch.</summary>
    /// <returns>False if there is no batch: then the caller does it at once.</returns>
    public static bool TryPutOff(IBatchEnd end)
    {
        if (t_state is not { Depth: > 0 } state)
            return false;
        state.PutOff.Add(end);
        return true;
    }

    /// <summary>Does now what was put off: something that takes long comes next in this batch.</summary>
    public static void FinishEarly()
    {
        if (t_state is { PutOff.Count: > 0 } state)
            Finish(state);
        Carrier.HandOver();
    }

    private static void Finish(State state)
    {
        // What one of them does may put off more, or finish early itself.
        while (state.Finished < state.PutOff.Count)
            state.PutOff[state.Finished++].OnBatchEnd();
        state.PutOff.Clear();
        state.Finished = 0;
    }

    private sealed class State
    {
        public int Depth { get; set; }

        public List<IBatchEnd> PutOff { get; } = [];

        public int Finished { get; set; }
    }
}
