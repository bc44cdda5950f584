using System.Globalization;
using System.Net;
using Etcd.Client;
using Etcd.Grpc.Client;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;
using Interop.Servers;

namespace Interop;

/// <summary><c>etcd grpc-proxy start</c> between real clients and real members, and beside the real proxy.</summary>
public sealed class GrpcProxyTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Refusals in the real program's words; ours adds what to do in a line of its own.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("start --resolver-prefix a")]
    [InlineData("start --resolver-ttl 3")]
    [InlineData("start --resolver-ttl 3 --resolver-prefix a --advertise-client-url=")]
    [InlineData("start --auto-tls --self-signed-cert-validity 0")]
    [InlineData("start --listen-addr 192.0.2.1:1")]
    public void Refusals_AreTheRealPrograms(string line)
    {
        string[] arguments = ["grpc-proxy", .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        ToolResult theirs = RealTool.Run(RealTool.RequireEtcd35("etcd"), arguments), ours = RealTool.Run(EtcdProgram.Ours, arguments);
        Assert.Equal(theirs.ExitCode, ours.ExitCode);
        Assert.StartsWith((theirs.Output + theirs.Error).Trim(), ours.Output + ours.Error, StringComparison.Ordinal);
    }

    /// <summary>Every flag of the real proxy, with the same type, words and default.</summary>
    [Fact]
    public void Help_HasEveryLineOfTheRealPrograms()
    {
        string[] arguments = ["grpc-proxy", "start", "--help"];
        string ours = RealTool.Run(EtcdProgram.Ours, arguments).Succeeded().Output;
        Assert.All(RealTool.Run(RealTool.RequireEtcd35("etcd"), arguments).Succeeded().Output.Split('\n'), line => Assert.Contains(line, ours, StringComparison.Ordinal));
    }

    /// <summary>Ten clients, one watch at the member; and one client that does not read for a while misses nothing either.</summary>
    [Fact]
    public async Task Watchers_OfOneRange_ShareAndMissNothing()
    {
        const int Count = 10, Writes = 400;
        using EtcdProcess member = EtcdProcess.StartNew(_folder, EtcdProgram.Debian());
        using FrontProcess proxy = StartProxy(member);
        using var client = new EtcdClient(proxy.Endpoint);
        await client.Kv.PutAsync("w/before", "x", Cancellation);
        Watcher[] watchers = [.. Enumerable.Range(0, Count).Select(_ => client.Watch.Open(KeyRange.Prefix("w/"), new WatchOptions()))];
        Task<List<string>>[] heard = [.. watchers[1..].Select(watcher => HearAsync(watcher, Writes))];
        Task<WatchResponse> first = watchers[0].NextAsync(Cancellation); // Takes one response and then no more.
        await WaitForMetricAsync(proxy, "etcd_grpc_proxy_watchers_coalescing_total", Count - 1);
        Assert.Contains("etcd_debugging_mvcc_watcher_total 1\n", await GetAsync(member.Endpoint, "/metrics"), StringComparison.Ordinal);

        string value = new('x', 5_000);
        for (int i = 0; i < Writes; i++)
            await client.Kv.PutAsync($"w/{i}", value, Cancellation);
        string[] expected = [.. Enumerable.Range(0, Writes).Select(static i => $"w/{i}")];
        foreach (Task<List<string>> all in heard)
            Assert.Equal(expected, await all.WaitAsync(s_patience, Cancellation));
        string[] early = Keys(await first);
        List<string> late = await HearAsync(watchers[0], Writes - early.Length).WaitAsync(s_patience, Cancellation);
        Assert.Equal(expected, early.Concat(late));
        foreach (Watcher watcher in watchers)
            await watcher.DisposeAsync();
        await WaitForMetricAsync(proxy, "etcd_grpc_proxy_watchers_coalescing_total", 0);
    }

    /// <summary>Whenever a watch joins the others: the first event is the one after the revision it was told, and none is missing or comes twice.</summary>
    [Fact]
    public async Task Watchers_ComeAndGoUnderWrites_EachHearsAllSinceItsBeginning()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder);
        using FrontProcess proxy = StartProxy(member);
        using EtcdClient client = new(proxy.Endpoint), writer = new(member.Endpoint);
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task writing = Task.Run(
            async () =>
            {
                while (!enough.IsCancellationRequested)
                    await writer.Kv.PutAsync("k", "v", Cancellation);
            },
            Cancellation);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => FollowAgainAndAgainAsync(client), Cancellation)));
        await enough.CancelAsync();
        await writing;
    }

    [Fact]
    public async Task Members_DieAndReturn_WatchesAndLeasesGoOn()
    {
        using var cluster = new ProcessCluster([EtcdProgram.Ours, EtcdProgram.Ours, EtcdProgram.Ours]);
        using var proxy = new FrontProcess(EtcdProgram.Ours, "grpc-proxy", "--endpoints", string.Join(',', cluster.Members.Select(static member => member.Endpoint)));
        using var client = new EtcdClient(proxy.Endpoint);
        await using Session session = await Session.StartAsync(client, 10, Cancellation);
        await client.Kv.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("alive"), Lease = session.LeaseId }, Cancellation);
        await using Watcher shared = client.Watch.Open(KeyRange.Prefix("w/"), new WatchOptions()), own = client.Watch.Open(KeyRange.Prefix("w/"), new WatchOptions { PreviousKeyValue = true });
        Task<List<string>> heardShared = HearAsync(shared, 30), heardOwn = HearAsync(own, 30);
        await WaitForMetricAsync(cluster.Members.Select(static member => member.Endpoint), "etcd_debugging_mvcc_watcher_total", 2);
        for (int i = 0; i < 30; i++)
        {
            if (i % 10 == 5)
                cluster.Members[i / 10].Kill();
            while (!await TryPutAsync(client, $"w/{i}"))
            {
                // The member that was asked died with the answer.
            }
            if (i % 10 == 9)
                cluster.Members[i / 10].Start();
        }
        string[] expected = [.. Enumerable.Range(0, 30).Select(static i => $"w/{i}")];
        Assert.Equal(expected, (await heardShared.WaitAsync(s_patience, Cancellation)).Distinct());
        Assert.Equal(expected, (await heardOwn.WaitAsync(s_patience, Cancellation)).Distinct());
        Assert.NotNull(await client.Kv.GetAsync("alive", Cancellation));
        Assert.False(session.Lost.IsCancellationRequested);
    }

    [Fact]
    public void CompactedRevision_EndsTheWatchWithTheReason()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder, EtcdProgram.Debian());
        using FrontProcess proxy = StartProxy(member);
        for (int i = 0; i < 5; i++)
            proxy.Ctl.Run("put", "a", "1");
        proxy.Ctl.Run("compaction", "5");
        ToolResult theirs = member.Ctl.Try("watch", "a", "--rev", "2"), ours = proxy.Ctl.Try("watch", "a", "--rev", "2");
        Assert.Equal((theirs.ExitCode, theirs.Output, theirs.Error), (ours.ExitCode, ours.Output, ours.Error));
        Assert.Contains("compacted", ours.Error, StringComparison.Ordinal);
    }

    /// <summary>Proxies of both makers are one list, and one that stops leaves it.</summary>
    [Fact]
    public void Proxies_WithAPrefix_KnowEachOther()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder);
        string[] flags = ["--endpoints", member.Endpoint, "--resolver-prefix", "/proxies", "--resolver-ttl", "60"];
        using var theirs = new FrontProcess(RealTool.RequireEtcd35("etcd"), "grpc-proxy", [.. flags, "--advertise-client-url", "127.0.0.1:1"]);
        using var ours = new FrontProcess(EtcdProgram.Ours, "grpc-proxy", [.. flags, "--advertise-client-url", "127.0.0.1:2"]);
        string name = Environment.MachineName;
        string both = $"0, started, {name}, , 127.0.0.1:1, false\n0, started, {name}, , 127.0.0.1:2, false\n";
        foreach (FrontProcess proxy in new[] { theirs, ours })
            Wait.Until(() => string.Concat(proxy.Ctl.Run("member", "list").Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal).Select(static line => line + "\n")) == both);
        Assert.Equal(143, ours.Stop());
        Wait.Until(() => theirs.Ctl.Run("member", "list") == $"0, started, {name}, , 127.0.0.1:1, false\n");

        using FrontProcess alone = StartProxy(member);
        Assert.Equal($"0, started, {name}, , 127.0.0.1:23790, false\n", alone.Ctl.Run("member", "list"));
        using FrontProcess silent = StartProxy(member, "--advertise-client-url=");
        Assert.Contains($"http://{member.Endpoint}", silent.Ctl.Run("member", "list"), StringComparison.Ordinal);
    }

    /// <summary>Each caller is itself to the member, and nobody gets from the cache what another one may read.</summary>
    [Fact]
    public async Task Users_KeepTheirRights_AlsoInTheCacheAndInSharedWatches()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder, EtcdProgram.Debian(), "--bcrypt-cost", "4");
        using FrontProcess proxy = StartProxy(member);
        Etcdctl anyone = proxy.Ctl, root = anyone.As("root:r"), alice = anyone.As("alice:a");
        foreach (string command in new[] { "user add root:r", "user add alice:a", "role add root", "user grant-role root root", "role add team", "role grant-permission team readwrite t", "user grant-role alice team", "auth enable" })
            anyone.Run(command.Split(' '));
        Assert.Equal("OK\n", root.Run("put", "secret", "1"));
        using var asRoot = new EtcdClient(new EtcdClientOptions { Endpoints = [proxy.Endpoint], Credentials = new EtcdCredentials("root", "r") });
        using var asAlice = new EtcdClient(new EtcdClientOptions { Endpoints = [proxy.Endpoint], Credentials = new EtcdCredentials("alice", "a") });
        using var asNobody = new EtcdClient(proxy.Endpoint);
        var stale = new RangeRequest { Key = ByteString.CopyFromUtf8("secret"), Serializable = true };
        Assert.Single((await asRoot.Kv.RangeAsync(stale, Cancellation)).Kvs);
        Assert.Single((await asRoot.Kv.RangeAsync(stale, Cancellation)).Kvs);
        Assert.Contains("permission denied", (await Assert.ThrowsAsync<EtcdClientException>(() => asAlice.Kv.RangeAsync(stale, Cancellation))).Message, StringComparison.Ordinal);
        Assert.Contains("user name is empty", (await Assert.ThrowsAsync<EtcdClientException>(() => asNobody.Kv.RangeAsync(stale, Cancellation))).Message, StringComparison.Ordinal);

        await using Watcher allowed = asRoot.Watch.Open(KeyRange.One("secret"), new WatchOptions());
        Task<List<string>> heard = HearAsync(allowed, 1);
        Assert.Contains("permission denied", alice.Try("watch", "secret").Error, StringComparison.Ordinal);
        while (!heard.IsCompleted) // Whenever the watch begins, one of the writes comes after it.
            Assert.Equal("OK\n", root.Run("put", "secret", "2"));
        Assert.Equal("OK\n", alice.Run("put", "t", "1"));
        Assert.Equal("{\"health\":\"true\",\"reason\":\"\"}", await GetAsync(proxy.Endpoint, "/health"));
    }

    /// <summary>The rights change at the member, so the proxy does not see those calls.</summary>
    [Fact]
    public async Task Cache_EndsWithTheRightToRead()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder, EtcdProgram.Ours, "--bcrypt-cost", "4");
        using FrontProcess proxy = StartProxy(member);
        string[] commands =
        [
            "put a 1", "user add root:r", "user grant-role root root", "user add ann:a", "role add team",
            "role grant-permission team read a", "user grant-role ann team",
        ];
        Array.ForEach(commands, command => member.Ctl.Run(command.Split(' ')));
        using var asNobody = new EtcdClient(proxy.Endpoint);
        using var asAnn = new EtcdClient(new EtcdClientOptions { Endpoints = [proxy.Endpoint], Credentials = new EtcdCredentials("ann", "a") });
        var stale = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), Serializable = true };
        await asNobody.Kv.RangeAsync(stale, Cancellation);
        await asNobody.Kv.RangeAsync(stale, Cancellation);
        Assert.Contains("etcd_grpc_proxy_cache_hits_total 1\n", await GetAsync(proxy.Endpoint, "/proxy/metrics"), StringComparison.Ordinal);

        member.Ctl.Run("auth", "enable");
        await Wait.UntilAsync(async () =>
            (await GetAsync(member.Endpoint, "/metrics")).Contains("etcd_debugging_mvcc_watch_stream_total 0\n", StringComparison.Ordinal));
        await Assert.ThrowsAsync<EtcdClientException>(() => asNobody.Kv.RangeAsync(stale, Cancellation));

        Assert.Single((await asAnn.Kv.RangeAsync(stale, Cancellation)).Kvs);
        member.Ctl.As("root:r").Run("user", "revoke-role", "ann", "team");
        await Assert.ThrowsAsync<EtcdClientException>(() => asAnn.Kv.RangeAsync(stale, Cancellation));
    }

    /// <summary>TLS on both sides with client certificates; the proxy's own has no common name, as members demand.</summary>
    [Fact]
    public async Task Tls_OnBothSides_EndsAtTheProxy()
    {
        TestPair server = _pki.Issue("server"), client = _pki.Issue("", [TestPki.ClientAuth]), named = _pki.Issue("root", [TestPki.ClientAuth]);
        using EtcdProcess member = EtcdProcess.StartNew(
            _folder, EtcdProgram.Debian(), "--cert-file", server.Cert, "--key-file", server.Key, "--client-cert-auth", "--trusted-ca-file", _pki.CaFile);
        string[] listen = ["--cert-file", server.Cert, "--key-file", server.Key, "--trusted-ca-file", _pki.CaFile];
        string[] dial = ["--endpoints", member.Endpoint, "--cacert", _pki.CaFile, "--key", client.Key, "--cert", client.Cert];
        using var proxy = new FrontProcess(EtcdProgram.Ours, "grpc-proxy", [.. listen, .. dial]);
        var ctl = new Etcdctl($"https://{proxy.Endpoint}", null, "--cacert", _pki.CaFile, "--cert", client.Cert, "--key", client.Key);
        Assert.Equal("OK\n", ctl.Run("put", "a", "1"));
        Assert.Equal("a\n1\n", ctl.Run("get", "a"));
        Assert.NotEqual(0, new Etcdctl($"https://{proxy.Endpoint}", null, "--cacert", _pki.CaFile, "--command-timeout", "2s").Try("get", "a").ExitCode);

        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        handler.SslOptions.ClientCertificates = [client.Load()];
        using var http = new HttpClient(handler) { Timeout = s_patience };
        Assert.Contains("etcd_server_is_leader 1", await http.GetStringAsync($"https://{proxy.Endpoint}/metrics", Cancellation), StringComparison.Ordinal);

        using var automatic = new FrontProcess(EtcdProgram.Ours, "grpc-proxy", [.. dial, "--auto-tls", "--data-dir", _folder.Combine("proxy")]);
        Assert.Equal("a\n1\n", new Etcdctl($"https://{automatic.Endpoint}", null, "--insecure-skip-tls-verify", "--insecure-transport=false").Run("get", "a"));

        string[] withName = ["grpc-proxy", "start", "--listen-addr", $"127.0.0.1:{Ports.Next()}", "--cacert", _pki.CaFile, "--cert", named.Cert, "--key", named.Key];
        ToolResult refused = RealTool.Run(EtcdProgram.Ours, withName);
        Assert.Equal(1, refused.ExitCode);
        Assert.StartsWith($"cert has non empty Common Name (root): {named.Cert}\n", refused.Error, StringComparison.Ordinal);
        Assert.Contains(refused.Error.Split('\n')[0], RealTool.Run(RealTool.RequireEtcd35("etcd"), withName).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NoMember_CallsWaitAndGoOnWhenThereIsOne()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder);
        using FrontProcess proxy = StartProxy(member);
        proxy.Ctl.Run("put", "a", "1");
        member.Stop();
        ToolResult late = proxy.Ctl.Try("get", "a", "--command-timeout", "1s");
        Assert.Contains("context deadline exceeded", late.Error, StringComparison.Ordinal);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{proxy.Endpoint}") };
        foreach ((string path, HttpStatusCode status, string text) in new[]
        {
            ("/health", HttpStatusCode.ServiceUnavailable, "{\"health\":\"false\",\"reason\":\"GET ERROR:context deadline exceeded\"}\n"),
            ("/proxy/health", HttpStatusCode.ServiceUnavailable, "{\"health\":\"false\",\"reason\":\"GET ERROR:context deadline exceeded\"}\n"),
            ("/metrics", HttpStatusCode.InternalServerError, "Internal server error\n"),
            ("/else", HttpStatusCode.NotFound, "404 page not found\n"),
        })
        {
            using HttpResponseMessage answer = await http.GetAsync(path, Cancellation);
            Assert.Equal((status, text), (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation)));
        }
        using var client = new EtcdClient(proxy.Endpoint);
        Task<KeyValue?> waiting = client.Kv.GetAsync("a", Cancellation);
        member.Start();
        Assert.Equal("1", (await waiting.WaitAsync(s_patience, Cancellation))!.Value.ToStringUtf8());
    }

    public void Dispose()
    {
        _pki.Dispose();
        _folder.Dispose();
    }

    private static FrontProcess StartProxy(EtcdProcess member, params string[] flags) => new(EtcdProgram.Ours, "grpc-proxy", ["--endpoints", member.Endpoint, .. flags]);

    private static async Task<List<string>> HearAsync(Watcher watcher, int events)
    {
        List<string> keys = [];
        while (keys.Count < events)
            keys.AddRange(Keys(await watcher.NextAsync(Cancellation)));
        return keys;
    }

    private static async Task FollowAgainAndAgainAsync(EtcdClient client)
    {
        for (int round = 0; round < 30; round++)
        {
            await using IStreamCall<RawMessage, RawMessage> stream = await client.Invoker.OpenStreamAsync(RawMessage.Method("/etcdserverpb.Watch/Watch"), CallOptions.Default, Cancellation);
            await stream.WriteAsync(new RawMessage(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("k") } }.ToByteArray()), Cancellation);
            long known = 0;
            for (int events = 0; events < 15;)
            {
                WatchResponse response = WatchResponse.Parser.ParseFrom((await stream.ReadAsync(Cancellation))!.Bytes.Span);
                Assert.Equal(known == 0, response.Created);
                known = response.Created ? response.Header.Revision : known;
                foreach (Event happened in response.Events)
                    Assert.Equal(++known, happened.Kv.ModRevision);
                events += response.Events.Count;
            }
        }
    }

    private static string[] Keys(WatchResponse response) => [.. response.Events.Select(static happened => happened.Kv.Key.ToStringUtf8())];

    private static async Task<bool> TryPutAsync(EtcdClient client, string key)
    {
        try
        {
            await client.Kv.PutAsync(key, "1", Cancellation);
            return true;
        }
        catch (EtcdClientException)
        {
            return false;
        }
    }

    private static async Task<string> GetAsync(string endpoint, string path)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = s_patience };
        return await client.GetStringAsync($"http://{endpoint}{path}", Cancellation);
    }

    private static Task WaitForMetricAsync(FrontProcess proxy, string name, int value) => WaitForMetricAsync([proxy.Endpoint + "/proxy"], name, value);

    /// <summary>Waits until a metric has that value in all places together.</summary>
    private static async Task WaitForMetricAsync(IEnumerable<string> places, string name, int value)
    {
        await Wait.ForAsync(SumAsync, sum => sum == value, $"{name} is not {value}");

        async Task<double> SumAsync() => (await Task.WhenAll(places.Select(static place => GetAsync(place, "/metrics"))))
            .SelectMany(static page => page.Split('\n')).Where(line => line.StartsWith(name + " ", StringComparison.Ordinal))
            .Sum(static line => double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
    }
}
