namespace ClusterFaults.Hosts;

/// <summary>What the members of a test run on.</summary>
internal enum HostKind
{
    /// <summary>A network address of their own; disk and clock of this machine.</summary>
    Plain,

    /// <summary>A small disk and a clock of their own as well: both can be made to fail.</summary>
    OwnDiskAndClock,

    /// <summary>A network address of their own, and a disk that can be slow, hang and lose power.</summary>
    VolatileDisk,
}
