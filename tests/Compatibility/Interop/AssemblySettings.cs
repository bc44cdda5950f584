// These tests wait for other programs most of the time, so more of them run at once than a small machine has cores.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
