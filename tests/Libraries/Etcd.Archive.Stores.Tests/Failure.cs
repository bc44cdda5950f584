using Etcd.TestKit;

namespace Etcd.Archive.Stores.Tests;

internal static class Failure
{
    /// <summary>The call fails with one line for the cause and one for the fix, and with no secret in either.</summary>
    public static async Task<ArchiveException> AssertAsync(Task call, string message, string fix)
    {
        ArchiveException error = await Assert.ThrowsAsync<ArchiveException>(() => call);
        Assert.Equal(ArchiveError.Unavailable, error.Error);
        Assert.True(error.Message.Contains(message, StringComparison.Ordinal), error.Message);
        Assert.True(error.Fix.Contains(fix, StringComparison.Ordinal), error.Fix);
        Assert.DoesNotContain('\n', error.Message + error.Fix);
        Assert.DoesNotContain(RealS3.SecretKey, error + error.Fix, StringComparison.Ordinal);
        return error;
    }
}
