namespace Etcd.Client;

/// <summary>What a watch reports.</summary>
public sealed record WatchOptions
{
    public static WatchOptions Default { get; } = new();

    /// <summary>The first revision to report; 0: only changes from now on.</summary>
    public long StartRevision { get; init; }

    /// <summary>Include the key's previous value in each event.</summary>
    public bool PreviousKeyValue { get; init; }

    /// <summary>While there are no events, report from time to time the revision up to which the watch is complete.</summary>
    public bool ProgressNotify { get; init; }

    /// <summary>Leave out puts.</summary>
    public bool NoPut { get; init; }

    /// <summary>Leave out deletes.</summary>
    public bool NoDelete { get; init; }

    /// <summary>Let the server cut large responses; the client joins the parts, so that callers see no difference.</summary>
    public bool Fragment { get; init; }

    /// <summary>Also report the response with which a member accepts the watch after a lost or failed connection.</summary>
    internal bool ReportsResumption { get; init; }
}
