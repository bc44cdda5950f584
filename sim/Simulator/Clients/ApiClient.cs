using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Api;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clock;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;

namespace Etcd.Simulation.Clients;

/// <summary>The process of one client, and its way to the members' API. Every response goes to the <see cref="ResponseChecker"/>
/// and the <see cref="AccessChecker"/>.</summary>
internal sealed class ApiClient(World world, string name)
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private static readonly System.Collections.Concurrent.ConcurrentDictionary<string, X509Certificate2> s_certificates = [];

    /// <summary>By the name in their certificate. A caller with a token has root's, which the token must override.</summary>
    private readonly Dictionary<string, ClientConnection> _connections = [];

    /// <summary>Gives the credentials of each login that has succeeded.</summary>
    public event Action<Login>? LoggedIn;

    public SimProcess Process { get; } = world.NewClientProcess(name);

    public SimRandom Chance { get; } = SimRandom.For(world.Plan.Seed, name);

    /// <summary>After so many flushes in 10 000 it reads nothing for a while.</summary>
    public int Slowness { get; set; }

    public void Start(Func<Task> runAsync) => Process.Soon("start", () => _ = ReportFailureAsync(runAsync));

    public Task PauseAsync(TimeSpan time) => world.PauseAsync(Process, time);

    /// <summary>Sends one request. Each message of a stream of responses is judged, and the result has them merged.</summary>
    /// <param name="method">Such as <c>KV/Put</c>.</param>
    /// <param name="target">Null for any member.</param>
    public Task<CallAnswer<T>> CallAsync<T>(string method, IMessage request, SimMember? target = null, TimeSpan? patience = null)
        where T : class, IMessage, new() => CallAsync(new Drawn(method, request), new T(), Login.Root, target, patience ?? Patience);

    /// <summary>As <see cref="CallAsync{T}(string, IMessage, SimMember?, TimeSpan?)"/>, for any method and caller.</summary>
    public Task<CallAnswer<IMessage>> SendAsync(Drawn call, Login? who = null, SimMember? target = null) =>
        CallAsync(call, call.NewResponse(), who ?? Login.Root, target, Patience);

    /// <summary>In the process of a member that runs.</summary>
    public SimCall Open(SimMember machine, string method, Login who, Action<ReadOnlyMemory<byte>> deliver)
    {
        (SimProcess server, SimPorts ports, Server.Member member) = (machine.Process!, machine.Ports!, machine.Running!);
        using (SimProcess.Enter(null))
        {
            ports.ApiOptions ??= DrawnSettings.ForApi(machine.Chance);
            ports.Api ??= new EtcdApi(machine.Running!, ports.ApiOptions, new MetricRegistry(), machine.Clock!);
        }
        world.Calls[method] = world.Calls.GetValueOrDefault(method) + 1;
        return new SimCall(ports.Api, ConnectionOf(who), method, deliver)
        {
            Token = who.Token,
            AppliedIndex = () => member.AppliedIndex,
            ReadByClientAsync = () =>
                !world.LoadIsOver && Chance.Chance(Slowness) ? world.PauseAsync(server, Chance.Milliseconds(4, 4000)) : Task.CompletedTask,
        };
    }

    private Task<CallAnswer<T>> CallAsync<T>(Drawn drawn, T response, Login who, SimMember? target, TimeSpan limit)
        where T : class, IMessage
    {
        SimMember machine = target ?? world.PickMember(Chance);
        return world.ClientNetwork.CarryAsync(Process, machine, _ => ServeAsync(machine, drawn, response, who, limit), limit);
    }

    private ClientConnection ConnectionOf(Login who)
    {
        string user = who.Token is null ? who.User : Access.Root;
        return _connections.TryGetValue(user, out ClientConnection? known) ? known : _connections[user] = new ClientConnection
        {
            ClientCertificate = s_certificates.GetOrAdd(user, MakeCertificate),
            CertificateNamesUser = true,
            Accountant = new MemoryAccountant(),
        };
    }

    private async Task<CallAnswer<T>> ServeAsync<T>(SimMember machine, Drawn drawn, T response, Login who, TimeSpan limit)
        where T : class, IMessage
    {
        if (!machine.Ports!.IsClientPortOpen)
            return new(CallFate.Refused, null);
        (string method, IMessage request, SimProcess server) = (drawn.Method, drawn.Request, machine.Process!);
        ulong applied = machine.Running!.AppliedIndex, oldest = ResponseChecker.IsLocal(request) ? applied : world.States.PublishedIndex;
        ulong published = world.States.PublishedIndex;
        (SimCall? stream, OpenCall? rights) = (null, null);
        using SimCall call = stream = Open(machine, method, who, message =>
        {
            if (method is "KV/RangeStream" or "Election/Observe" && !server.IsDead)
                world.Rights.Streamed(rights!, stream!.MessageSince, request, response.Descriptor.Parser.ParseFrom(message.Span));
            Merge(response, message.Span);
        });
        rights = world.Rights.Begin(machine, who);
        // The server's clock may reach the deadline before the client's.
        server.After(limit - Chance.Milliseconds(1, 30), "deadline", () => call.Abort(CallStatus.DeadlineExceeded));
        world.States.Shares.Sent(request);
        call.Send(request);
        call.Send(null);
        HashSet<SimCall> open = machine.Ports.OpenCalls;
        open.Add(call);
        GrpcStatus status = await RunTimedAsync(machine, method, request, call);
        open.Remove(call);
        EtcdError? error = status.IsOk ? null : new EtcdError(status.Code, status.Message);
        IMessage? whole = error is not null ? null : response is RangeStreamResponse merged ? merged.RangeResponse : response;
        if (world.Scheduler.Trace.HasText)
            world.Note(server, $"{name}: {method} {request} → {whole}{error?.Message}");
        // A compaction may overtake a stream.
        bool isOvertaken = response is RangeStreamResponse && error == EtcdError.Compacted && world.States.HasCompactedSince(applied);
        if (!server.IsDead && !isOvertaken)
            JudgeResponse(machine, (int)oldest, request, whole, error);
        if (!server.IsDead)
            world.States.Alarms.CheckCall(machine.Name, (int)applied, (int)published, request, whole, error);
        if (!server.IsDead && ShareChecker.IsRejection(error))
            world.States.Shares.CheckRejection(machine, (int)applied, who, error!, open.Count);
        // A stream that is cut off has shown what it sent until then.
        bool hasShown = error is not null && response.CalculateSize() > 0;
        if (hasShown && !server.IsDead)
            world.Rights.CutOff(rights, call.NextSince, request, error!);
        if (!server.IsDead && world.Rights.End(rights, request, hasShown ? response : whole, hasShown ? null : error) is { } login)
            LoggedIn?.Invoke(login);
        if (whole is SnapshotResponse saved && !server.IsDead)
            machine.Witness!.Disk.CheckSavedSnapshot(saved.Blob.ToByteArray(), applied);
        if (error == EtcdError.DatabaseDamaged && !server.IsDead && !world.BlamesDamage(machine))
            world.Findings.Add("repair without a cause", $"{machine.Name}: {method} {request}: {error.Message}");
        bool mayBeDone = error == EtcdError.NoSpace && world.States.LastIndexOverQuota > applied;
        CallFate fate = mayBeDone ? CallFate.Unknown : ClientNetwork.FateOf(error);
        return new(fate, error is null ? response : null, error);
    }

    private void JudgeResponse(SimMember machine, int oldest, IMessage request, IMessage? response, EtcdError? error)
    {
        string? Judge() => ResponseChecker.Judge(world.States.Model, oldest, request, response, error);

        void Report()
        {
            if (Judge() is not { } wrong)
                return;
            if (ResponseChecker.MixesStates(world.States.Model, oldest, response) && (world.Plan.Preempts || world.BlamesDamage(machine)))
                world.Excuses.Add(Excuse.HalfAppliedLease);
            else
                world.Findings.Add("wrong response", $"{machine.Name}: {wrong}");
        }

        // Leases change in the middle of an entry, which the model gets only when it ends.
        if (response is not (LeaseTimeToLiveResponse or LeaseLeasesResponse) || world.Scheduler.Preempted is null)
            Report();
        else if (Judge() is not null)
            world.States.JudgeWithNextState(Report);
    }

    private async Task<GrpcStatus> RunTimedAsync(SimMember machine, string method, IMessage request, SimCall call)
    {
        (TimeSpan began, ulong? term) = (world.Scheduler.Now, LeaderTerm());
        GrpcStatus status = await call.RunAsync();
        if (Slowness == 0 && term is not null && term == LeaderTerm())
            world.Delays.Ended(method, term.Value, began, world.Scheduler.Now, status.IsOk);
        if (status.IsOk && method.Split('/')[0] is "KV" or "Lease" && !ResponseChecker.IsLocal(request))
            world.Confirmations.Check(machine, method, began);
        return status;

        ulong? LeaderTerm() => machine.Running is { } member && member.LeaderId == member.MemberId ? member.RaftTerm : null;
    }

    private static void Merge(IMessage whole, ReadOnlySpan<byte> message)
    {
        if (whole is SnapshotResponse snapshot)
            snapshot.Blob = ByteString.CopyFrom([.. snapshot.Blob.Span, .. SnapshotResponse.Parser.ParseFrom(message).Blob.Span]);
        else
            whole.MergeFrom(message);
    }

    private async Task ReportFailureAsync(Func<Task> runAsync)
    {
        try
        {
            await runAsync();
        }
        catch (Exception failure)
        {
            Process.Crashed(failure);
        }
    }

    private static X509Certificate2 MakeCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name.Length == 0 ? "O=root" : $"CN={name}", key, HashAlgorithmName.SHA256);
        return request.Create(
            request.SubjectName, X509SignatureGenerator.CreateForECDsa(key), SimClock.Start, SimClock.Start.AddYears(1), [1]);
    }
}
