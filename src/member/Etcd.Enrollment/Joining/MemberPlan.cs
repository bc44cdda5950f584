using System.Net;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Foundation;
using Etcd.Pki.Cluster;

namespace Etcd.Enrollment.Joining;

/// <summary>What <c>etcd init</c> and <c>etcd join</c> were told about the member.</summary>
public sealed class MemberPlan
{
    private const int MaxNameLength = 63;

    public string Name { get; set; } = "";

    /// <summary>An IP address or a host name.</summary>
    public string Address { get; set; } = "";

    /// <summary>Further addresses and host names at which clients reach it.</summary>
    public IReadOnlyList<string> OtherNames { get; set; } = [];

    public int ClientPort { get; set; } = 2379;

    public int PeerPort { get; set; } = 2380;

    /// <summary>Receives everything; empty for the packaged service.</summary>
    public string Directory { get; set; } = "";

    /// <summary>Empty for the default.</summary>
    public string DataDirectory { get; set; } = "";

    /// <summary>By flag: settings of the server.</summary>
    public Dictionary<string, string> Settings { get; } = new(StringComparer.Ordinal);

    internal static bool IsName(string name) => name is { Length: > 0 and <= MaxNameLength } && char.IsAsciiLetterOrDigit(name[0])
        && name.All(static character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.');

    /// <exception cref="JoinException">No member can be called so.</exception>
    internal static void CheckName(string name)
    {
        if (!IsName(name))
        {
            throw new JoinException(
                name.Length == 0 ? "the member has no name" : "that is not a member's name",
                $"give a name of at most {MaxNameLength} letters, digits, '-', '_' and '.' that begins with a letter or digit");
        }
        // A member's certificate is accepted at the client port, where its common name is a user.
        if (name == "root")
            throw new JoinException("a member cannot be called root: its certificate would be that user's", "choose another name");
    }

    /// <exception cref="JoinException">The token is for another name.</exception>
    internal static void CheckInvited(string name, Invitation invitation)
    {
        CheckName(name);
        if (name != invitation.Name)
        {
            throw new JoinException(
                $"the token is for the name {invitation.Name}, not for {name}",
                ShellLine.Of($"join with --name {invitation.Name}, or get another token: etcdctl member invite {name}"));
        }
    }

    /// <param name="problem">See <see cref="KeyTypes.FindMlDsaProblem"/>.</param>
    /// <exception cref="JoinException">There is one.</exception>
    internal static void CheckMlDsa(string name, string problem)
    {
        if (problem.Length > 0)
            throw new JoinException($"the cluster uses ML-DSA, and {name} cannot: {problem}", "then repeat this with the same token");
    }

    /// <exception cref="JoinException">A part is missing or malformed.</exception>
    internal ClusterMember Check()
    {
        CheckName(Name);
        if (ClientPort is < 1 or > ushort.MaxValue || PeerPort is < 1 or > ushort.MaxValue || ClientPort == PeerPort)
            throw new JoinException("--client-port and --peer-port must be two different ports", "choose them between 1 and 65535");
        string[] hosts = [.. OtherNames.Prepend(Address).Select(static host => host.Trim().Trim('[', ']'))];
        foreach (string host in hosts)
        {
            try
            {
                ClusterMember.CheckHost(host, host);
            }
            catch (PkiException)
            {
                throw new JoinException(
                    host.Length == 0 ? "the member has no address" : $"\"{host}\" is not an address at which others can reach this machine",
                    "give --address the IP address or host name that the other members use, without a scheme or a port");
            }
        }
        if (IPAddress.TryParse(hosts[0], out IPAddress? address) && !IsOfOneMachine(address))
        {
            throw new JoinException(
                $"{hosts[0]} is a link-local, multicast or broadcast address, which cannot be a member's",
                "give --address one with global scope that `ip address` lists, or a host name");
        }
        if (hosts.FirstOrDefault(static host => !Ascii.IsValid(host)) is { } international)
        {
            throw new JoinException(
                $"{international} has letters that a certificate cannot hold", "give the name in its ASCII form, which has xn-- in it");
        }
        return new ClusterMember(Name, hosts[0], hosts[1..]);
    }

    /// <summary>A link-local IPv6 address needs the name of an interface, which differs between machines.</summary>
    private static bool IsOfOneMachine(IPAddress address) =>
        !address.IsIPv6LinkLocal && !address.IsIPv6Multicast && !address.Equals(IPAddress.Broadcast)
        && address.GetAddressBytes() is not [>= 224 and < 240, _, _, _];
}
