namespace Etcd.TestKit.Histories;

/// <summary>One value that a client with a short deadline wrote, in one attempt or several.</summary>
/// <param name="Key">Written by this client alone.</param>
/// <param name="Sequence">Counts the writes of the key.</param>
/// <param name="Began">On the clock of the test, as all times here.</param>
public sealed record HastyWrite(string Key, int Sequence, TimeSpan Began)
{
    /// <summary>Unique, so that the store's history tells how often the write happened.</summary>
    public string Value => $"{Key}.{Sequence}";

    /// <summary>When the last attempt was answered; null while it is not, or if no answer came.</summary>
    public TimeSpan? Ended { get; private set; }

    /// <summary>The last answer said that the write certainly did not happen.</summary>
    public bool WasRefused { get; private set; }

    /// <summary>Revision that the write was acknowledged with; 0 if it was not.</summary>
    public long Revision { get; private set; }

    public void Acknowledge(long revision, TimeSpan now) => (Revision, Ended, WasRefused) = (revision, now, false);

    /// <summary>An attempt was refused.</summary>
    /// <param name="isCertain">The server promises that it had no effect.</param>
    public void Refuse(bool isCertain, TimeSpan now) => (Ended, WasRefused) = (now, isCertain);

    /// <summary>An attempt got no answer.</summary>
    public void GiveUp() => (Ended, WasRefused) = (null, false);
}
