namespace Etcd.Client.Extensions.Tests.Client;

[CollectionDefinition(nameof(EnvironmentTests), DisableParallelization = true)]
[Collection(nameof(EnvironmentTests))]
public sealed class EnvironmentTests
{
    [Fact]
    public void Tls_ServiceWithoutHomeVariable_LeavesItUnset()
    {
        string? home = Environment.GetEnvironmentVariable("HOME");
        Environment.SetEnvironmentVariable("HOME", null);
        try
        {
            Assert.SkipWhen(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) is "" or "/", "this user has no home folder");

            using var client = new EtcdClient("etcd://127.0.0.1:1?tls=true");

            Assert.Null(Environment.GetEnvironmentVariable("HOME"));
        }
        finally
        {
            Environment.SetEnvironmentVariable("HOME", home);
        }
    }
}
