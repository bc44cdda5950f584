namespace Etcd.Http.Http2.Streams;

/// <summary>How many bytes of DATA one side may still send, on one stream or on the whole connection (RFC 9113 §5.2).</summary>
/// <remarks>Sending takes from it, and the receiver opens it again with WINDOW_UPDATE frames. Under the connection's gate.</remarks>
internal struct FlowWindow(int bytes)
{
    /// <summary>What each window has before settings and WINDOW_UPDATE frames change it (RFC 9113 §6.9.2).</summary>
    public const int InitialBytes = 65_535;

    /// <summary>RFC 9113 §6.9.1.</summary>
    private const int MaxBytes = int.MaxValue;

    // Used by the reader, and not yet announced to the sender.
    private int _returnedBytes;

    /// <summary>Negative if more was sent than allowed, or if settings made the window smaller than what was on its way (RFC 9113 §6.9.2).</summary>
    public long Bytes { get; private set; } = bytes;

    /// <summary>Counts data that was sent.</summary>
    /// <returns>False if that was more than the window allows.</returns>
    public bool Take(int bytes) => (Bytes -= bytes) >= 0;

    /// <summary>Allows that many bytes more; negative: fewer.</summary>
    /// <returns>False if the window is larger than allowed now.</returns>
    public bool Open(long bytes) => (Bytes += bytes) <= MaxBytes;

    /// <summary>Counts bytes that the reader has used, and opens the window in steps worth a frame.</summary>
    /// <returns>What to announce with WINDOW_UPDATE; 0: nothing yet.</returns>
    public int Return(int bytes, int stepBytes)
    {
        _returnedBytes += bytes;
        if (_returnedBytes < stepBytes)
            return 0;
        int opened = _returnedBytes;
        _returnedBytes = 0;
        Bytes += opened;
        return opened;
    }
}
