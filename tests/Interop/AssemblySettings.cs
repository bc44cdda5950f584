// These tests wait for other programs most of the time, so more of them run at once than a small machine has cores.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
