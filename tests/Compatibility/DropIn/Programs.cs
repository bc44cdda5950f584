using Etcd.TestKit;

namespace DropIn;

/// <summary>The server and the restore tool of one maker.</summary>
internal sealed record Programs(string Etcd, string Etcdutl)
{
    public static Programs Go => new(RealTool.RequireEtcd35("etcd"), RealTool.RequireEtcd35("etcdutl"));

    public static Programs Ours => new(OurProgram.Native("etcd"), OurProgram.Native("etcdutl"));
}
