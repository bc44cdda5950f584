namespace Etcd.Http.Http2.Headers;

/// <summary>One header or trailer.</summary>
/// <param name="Name">Lower case.</param>
public readonly record struct HeaderField(string Name, string Value)
{
    // RFC 7541 §4.1: what an entry counts besides its texts.
    private const int Overhead = 32;

    internal int TableBytes => Name.Length + Value.Length + Overhead;
}
