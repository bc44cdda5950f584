using System.Runtime.InteropServices;

namespace Etcd.Tls.OpenSsl;

/// <summary>Owns an <c>SSL_CTX</c>. Connections made from it keep it alive by themselves.</summary>
internal sealed class SslContextHandle : SafeHandle
{
    public SslContextHandle(nint context)
        : base(0, ownsHandle: true) => SetHandle(context);

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        LibSsl.SSL_CTX_free(handle);
        return true;
    }
}

/// <summary>Owns an <c>SSL</c> and through it its two memory BIOs.</summary>
internal sealed class SslHandle : SafeHandle
{
    private static long s_alive;

    public SslHandle(nint ssl)
        : base(0, ownsHandle: true)
    {
        SetHandle(ssl);
        if (ssl != 0)
            Interlocked.Increment(ref s_alive);
    }

    /// <summary>Handles that have not been freed, in this process.</summary>
    public static long Alive => Interlocked.Read(ref s_alive);

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        LibSsl.SSL_free(handle);
        Interlocked.Decrement(ref s_alive);
        return true;
    }
}
