// One cluster at a time: its hosts are named after the process, and two loads would only make each other slow.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
