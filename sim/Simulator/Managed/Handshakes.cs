using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Managed;

/// <summary>Somebody who calls a client port.</summary>
/// <param name="Files">Its certificate and its CAs, at the moment of a handshake.</param>
/// <param name="Counts">Whether a rejection of its certificate is a finding.</param>
/// <param name="ListedAt">The index from which on a member knows its key.</param>
internal sealed record Caller(
    string Name, IPEndPoint Address, Func<(string Certificate, string Trusted)> Files, Func<bool> Counts, Func<ulong> ListedAt);

/// <summary>Stands in for TLS at the client ports too.</summary>
internal sealed class Handshakes(World world) : PeerHandshakes(world.Findings)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(8);
    private static readonly string s_server = ManagedMachine.Layout.Server("").Certificate;
    private static readonly string s_cas = ManagedMachine.Layout.MemberTrustFile("");

    /// <returns>The caller's certificate; null if there is no connection.</returns>
    public X509Certificate2? Connect(Caller caller, SimMember to)
    {
        (string certificate, string trusted) = caller.Files();
        if (to is not { Clock: { } clock, Managed: { Life: { IsOpen: true } life } server }
            || certificate == "" || trusted == "" || server.Read(s_server) == "" || server.Read(s_cas) == "")
        {
            return null;
        }
        string? refusal = Verify(certificate, server.Read(s_cas), host: null, clock.GetUtcNow())
            ?? Verify(server.Read(s_server), trusted, to.Name, world.TimeOfDay);
        bool isExcused = refusal == Expired || (refusal is null && life.Member.AppliedIndex < caller.ListedAt());
        refusal ??= life.Managed.Gate.WhyRejected(Parse(certificate)[0]);
        if (refusal is not null && (IsStrict || !isExcused) && caller.Counts() && Belongs(to))
            world.Findings.Add("managed: client cut off", $"{caller.Name} cannot call {to.Name}: {refusal}");
        return refusal is null ? Parse(certificate)[0] : null;
    }

    /// <summary>One call over a connection of its own.</summary>
    /// <returns>Null if it failed, or its response got lost.</returns>
    public async Task<T?> CallAsync<T>(SimProcess process, Caller caller, SimMember to, Func<ManagedLife, X509Certificate2, Task<T>> call)
        where T : class
    {
        CallAnswer<T?> answer = await world.ClientNetwork.CallAsync(process, to, _ => ServeAsync(), s_patience);
        return answer.Value;

        async Task<T?> ServeAsync()
        {
            if (Connect(caller, to) is not { } shown)
                return null;
            ManagedLife life = to.Managed!.Life!;
            using IDisposable? connection = life.Managed.Admit(shown, caller.Address, drain: static () => { }, close: static () => { });
            try
            {
                return await call(life, shown);
            }
            catch (Exception failure) when (failure is PkiException or BootException or EtcdException)
            {
                world.Note(process, $"{to.Name} rejects a call of {caller.Name}: {failure.Message}");
                return null;
            }
        }
    }
}
