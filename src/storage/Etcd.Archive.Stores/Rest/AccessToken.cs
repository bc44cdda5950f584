namespace Etcd.Archive.Stores.Rest;

/// <summary>An OAuth token. It is not a record, so that nothing prints it by accident.</summary>
internal sealed class AccessToken(string? text, TimeSpan lifetime)
{
    /// <summary>For requests that are authenticated in another way.</summary>
    public static AccessToken None { get; } = new(null, TimeSpan.MaxValue);

    public string? Text => text;

    public TimeSpan Lifetime => lifetime;
}
