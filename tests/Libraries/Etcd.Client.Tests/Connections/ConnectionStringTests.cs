namespace Etcd.Client.Tests.Connections;

public class ConnectionStringTests
{
    [Fact]
    public void Parse_EndpointsUserAndTimeout()
    {
        EtcdClientOptions options = EtcdClientOptions.Parse("etcd://root:p%40ss:1@m1:2379,m2:2379?timeout=500ms");

        Assert.Equal(["m1:2379", "m2:2379"], options.Endpoints);
        Assert.Equal(
            (new EtcdCredentials("root", "p@ss:1"), TimeSpan.FromMilliseconds(500), null),
            (options.Credentials, options.RequestTimeout, options.Tls));
    }

    [Fact]
    public void Parse_PrefixAndAutoSync()
    {
        EtcdClientOptions options = EtcdClientOptions.Parse("etcd://m1?prefix=/a%26b/&auto-sync=1m");

        Assert.Equal(("/a&b/", TimeSpan.FromMinutes(1)), (options.Prefix, options.AutoSyncInterval));
    }

    [Theory]
    [InlineData("etcd://m1", false)]
    [InlineData("etcd://m1?tls=false", false)]
    [InlineData("etcd://m1/?tls=true", true)]
    public void Parse_Tls_OnlyIfAskedFor(string text, bool expected) => Assert.Equal(expected, EtcdClientOptions.Parse(text).Tls is not null);

    [Fact]
    public void Parse_MissingFile_NamesIt()
    {
        FileNotFoundException problem = Assert.Throws<FileNotFoundException>(() => EtcdClientOptions.Parse("etcd://m1?ca=nosuch%20ca.pem"));

        Assert.EndsWith("nosuch ca.pem", problem.FileName, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://u:secret@m1", "A connection string begins with etcd://")]
    [InlineData(
        "etcd://u:secret@m1?cacert=x",
        "\"cacert\" is not a setting of a connection string; "
            + "there are ca, cert, key, key-password-file, tls, timeout, prefix and auto-sync, each with a value")]
    [InlineData("etcd://u:se?cret@m1", "A setting of the connection string is unknown, or its password has a ?; write that as %3F")]
    [InlineData("etcd://u:secret@m1?timeout=5", "timeout=5: write it like 5s or 500ms")]
    [InlineData("etcd://u:secret@m1?auto-sync=true", "auto-sync=true: write it like 5s or 500ms")]
    [InlineData("etcd://u:secret@m1?prefix=", "prefix= is empty; for all keys, leave it out")]
    [InlineData("etcd://u:secret@m1?tls=yes", "tls=yes: write tls=true or tls=false")]
    public void Parse_Mistake_SaysWhatIsRightWithoutThePassword(string text, string message) =>
        Assert.Equal(message, Assert.Throws<FormatException>(() => EtcdClientOptions.Parse(text)).Message);
}
