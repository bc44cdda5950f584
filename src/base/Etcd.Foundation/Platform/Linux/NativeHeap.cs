using System.Runtime.InteropServices;

namespace Etcd.Foundation.Platform;

/// <summary>The C library's heap, which holds the state of each TLS connection.</summary>
public static unsafe class NativeHeap
{
    private static readonly delegate* unmanaged<nuint, int> s_trim = FindTrim();

    /// <summary>Returns its free pages to the system. By itself, glibc returns only those above the last allocation that is in use.</summary>
    /// <remarks>Other threads' allocations may wait meanwhile. With another C library it does nothing.</remarks>
    public static void Trim()
    {
        if (s_trim is not null)
            _ = s_trim(0);
    }

    private static delegate* unmanaged<nuint, int> FindTrim()
    {
        nint program = NativeLibrary.GetMainProgramHandle();
        return NativeLibrary.TryGetExport(program, "malloc_trim", out nint trim) ? (delegate* unmanaged<nuint, int>)trim : null;
    }
}
