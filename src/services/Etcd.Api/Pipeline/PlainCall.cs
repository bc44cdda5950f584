using Etcd.Audit.Records;
using Etcd.Grpc.Server;

namespace Etcd.Api.Pipeline;

/// <summary>A call in plain HTTP, which has no request message.</summary>
public abstract class PlainCall : Call
{
    internal abstract Route Served { get; }

    protected override string Via => "http";

    /// <summary>Adds what the request is about; never anything from its body or its query.</summary>
    internal abstract void Describe(Subject subject);
}
