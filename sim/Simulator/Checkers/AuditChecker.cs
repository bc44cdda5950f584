using Etcd.Audit.Reading;
using Etcd.Audit.Writing;
using Etcd.Foundation.Files;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Store.Backend;
using Etcd.TestKit.Histories;

namespace Etcd.Simulation.Checkers;

/// <summary>Each machine's audit log, on the disk that suffers all faults, must account for the writes that the machine
/// acknowledged.</summary>
internal sealed class AuditChecker(Findings findings)
{
    private const string Folder = "/audit";

    private readonly List<(ulong MemberId, long Revision, string Key)> _puts = [];

    /// <summary>Small files, so that faults meet rotations.</summary>
    public static AuditOptions Options => new() { Path = $"{Folder}/audit.log", MaxBytes = 64 << 10 };

    public void Acknowledged(SimMember machine, KvRequest request, KvResponse response) => _puts.AddRange(
        (response.Succeeded ? request.Then : request.Else).Where(static step => step.Action == KvAction.Put)
            .Select(step => (machine.MemberId, response.Revision, step.Key)));

    /// <summary>After the calm. A member that was removed may never have started again to complete its log.</summary>
    public void Check(IEnumerable<SimMember> machines)
    {
        foreach (SimMember machine in machines.Where(static m => m is { Running.Audit: not null, HasWrongData: false }))
        {
            AuditFile[] files = [.. machine.Disk.List(Folder).Select(name => new AuditFile(name, () => Read(machine.Disk, name)))];
            var puts = _puts.Where(put => put.MemberId == machine.MemberId).Select(static put => (put.Revision, put.Key));
            foreach (string problem in AuditJudge.Judge(files, puts))
                findings.Add("audit", $"{machine.Name}: {problem}");
        }
    }

    private static MemoryStream Read(IFileSystem disk, string name)
    {
        using IFile file = disk.OpenFile($"{Folder}/{name}", FileOpenMode.Read);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        return new MemoryStream(bytes);
    }
}
