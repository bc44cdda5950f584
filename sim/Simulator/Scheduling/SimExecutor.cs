using Etcd.Foundation.Threading;

namespace Etcd.Simulation.Scheduling;

/// <summary>Runs a member's loops turn by turn.</summary>
internal sealed class SimExecutor(SimProcess process) : IExecutor
{
    private readonly List<SimLoop> _loops = [];

    public bool HasThreads => false;

    public IEnumerable<string> LoopNames => _loops.Select(static loop => loop.Name);

    public IOwnerLoop NewLoop(string name, Action<Exception> failed)
    {
        var loop = new SimLoop(process, name, failed);
        _loops.Add(loop);
        return loop;
    }

    public void Post(IThreadPoolWorkItem work) => process.Soon("pool", work.Execute);

    public void PostOrCarry(IThreadPoolWorkItem work)
    {
        if (process.Carrier?.TryKeep(new KeptWork(work, "carried work", work.Execute, () => Post(work)), isBrief: false) != true)
            Post(work);
    }

    public IBackgroundJob Start(Action work)
    {
        var job = new SimJob(work);
        process.Soon("background job", job.Begin);
        return job;
    }

    /// <summary>Loops whose name ends like this get no turn until then, as if their disk did not answer.</summary>
    public void Stall(string nameEnd, TimeSpan until)
    {
        foreach (SimLoop loop in _loops)
        {
            if (loop.Name.EndsWith(nameEnd, StringComparison.Ordinal))
                loop.StalledUntil = until;
        }
    }

    public void StallAny(SimRandom chance, TimeSpan until)
    {
        if (_loops.FindAll(static loop => loop.Name != "etcd-raft") is [_, ..] loops)
            chance.Pick(loops).StalledUntil = until;
    }

    /// <summary>Each turn of the loops whose name ends like this takes so long.</summary>
    public void Slow(string nameEnd, TimeSpan latency)
    {
        foreach (SimLoop loop in _loops.Where(loop => loop.Name.EndsWith(nameEnd, StringComparison.Ordinal)))
            loop.Latency = latency;
    }

    private sealed class SimJob(Action work) : IBackgroundJob
    {
        private bool _hasBegun;

        public bool IsFinished { get; private set; }

        public void Begin()
        {
            if (_hasBegun)
                return;
            _hasBegun = true;
            try
            {
                work();
            }
            finally
            {
                IsFinished = true;
            }
        }

        public void Finish()
        {
            Begin();
            if (!IsFinished)
                Preemption.Block();
        }
    }
}
