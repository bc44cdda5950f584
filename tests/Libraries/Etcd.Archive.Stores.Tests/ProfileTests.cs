using Etcd.Archive.Stores.S3;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.Archive.Stores.Tests;

/// <summary>AWS's config file, as its other tools read it.</summary>
public sealed class ProfileTests : IDisposable
{
    private const string Config = """
        [default]
        ca_bundle = /default.pem
        addressing_style = not below s3
        [profile other] # a comment
        s3 =
          max_queue_size = 5
          addressing_style = virtual
        # ca_bundle = /comment.pem
        ca_bundle=/other.pem
        [third]
        ca_bundle = /not-a-profile.pem
        """;

    private readonly TempDirectory _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("default", "/default.pem", null)]
    [InlineData("other", "/other.pem", "virtual")]
    [InlineData("third", null, null)]
    public void Parse_Profile_GivesItsSettings(string name, string? bundle, string? style) =>
        Assert.Equal(new AwsProfile(bundle, style), AwsProfile.Parse(Config.Split('\n'), name));

    [Fact]
    public async Task List_DefaultProfileVariable_ChoosesTheProfile()
    {
        using var server = new ScriptedHttpServer(static _ => Response(500));
        await File.WriteAllTextAsync(_folder.Combine("config"), "[profile other]\nca_bundle = /nonexistent/other.pem\n", Token);
        AwsEnvironment.Use(server.Endpoint, ("AWS_CONFIG_FILE", _folder.Combine("config")), ("AWS_DEFAULT_PROFILE", "other"));
        using IObjectStore store = ObjectStores.Open("s3://archive/etcd");
        await Failure.AssertAsync(store.ListAsync("", Token), "cannot use ca_bundle=/nonexistent/other.pem", "PEM");
    }

    [Fact]
    public async Task Read_StoreWantsVirtualHosts_NamesTheSetting()
    {
        using var server = new ScriptedHttpServer(static _ => Error(403, "PathStyleDomainForbidden"));
        AwsEnvironment.Use(server.Endpoint);
        using IObjectStore store = ObjectStores.Open("s3://archive/etcd \r");
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), "only as part of the host name", "addressing_style virtual");
        Assert.Equal("GET /archive/etcd/a", server.Requests.Single().Line);
    }

    [Theory]
    [InlineData("virtual", false)]
    [InlineData("auto", true)]
    public async Task Connect_AddressingStyle_IsFollowed(string style, bool usesPaths)
    {
        await File.WriteAllTextAsync(_folder.Combine("config"), $"[default]\ns3 =\n  addressing_style = {style}\n", Token);
        using var server = new ScriptedHttpServer(static _ => Response(500));
        AwsEnvironment.Use(server.Endpoint, ("AWS_CONFIG_FILE", _folder.Combine("config")));
        using var connection = new S3Connection(TimeProvider.System);
        Assert.Equal(usesPaths, ((Amazon.S3.AmazonS3Config)(await connection.ClientAsync()).Config).ForcePathStyle);
    }
}
