using Etcd.Doctor.Reading;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Facts;

/// <summary>Finds out how the members on some machines are run.</summary>
internal static class MemberDeployment
{
    /// <remarks>A member that is down cannot say how it is run. So a pod is recognized by its host name, and any other member is taken to
    /// run as those do that respond. If none responds, it is taken to run as this process does.</remarks>
    /// <param name="mayLackService">See <see cref="SetupFolder"/>.</param>
    public static Deployment Of(IReadOnlyList<MemberFacts> cluster, IReadOnlyList<string> machines, bool mayLackService = false)
    {
        // A member that has never started has no endpoint.
        if (Deployment.Current is DesktopProcesses && cluster.All(static one => !one.HasStarted || LocalUrls.IsLocal(one.Endpoint)))
            return Deployment.Current;
        if (machines.Select(PodHost.Parse).OfType<PodHost>().ToArray() is [_, ..] pods && pods.Length == machines.Count)
            return new Pods(pods);
        MemberFacts[] ours = [.. cluster.Where(static one => one is { Answers: true, IsOurs: true })];
        MemberFacts[] known = ours.Where(one => machines.Contains(one.Machine)).ToArray() is [_, ..] meant ? meant : ours;
        bool inContainers = known.Length > 0 ? known.All(static one => one.IsInContainer) : Deployment.Current is Containers;
        return inContainers ? new Containers(machines) : new SystemdService(machines, mayLackService);
    }
}
