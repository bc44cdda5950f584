namespace Aspire.Hosting.ApplicationModel;

/// <summary>The etcd of an Aspire application. Projects that reference it get its connection string.</summary>
public sealed class EtcdResource : Resource, IResourceWithConnectionString
{
    internal EtcdResource(string name, ReferenceExpression connectionString)
        : base(name) => ConnectionStringExpression = connectionString;

    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression { get; }

    /// <summary>Null: a temporary folder, deleted when the app host stops.</summary>
    internal string? DataDirectory { get; set; }
}
