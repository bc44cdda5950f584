using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Protocol.Rpc;

namespace Etcdctl.Output;

/// <summary><c>-w table</c>: only for results that consist of rows.</summary>
internal sealed class TablePrinter(ByteWriter output) : Printer(output, "table")
{
    public override void MemberList(MemberListResponse response) => Out.Write(TextTable.Render(Tables.MemberHeader, Tables.Members(response)));

    public override void Health(IReadOnlyList<EndpointHealth> endpoints) => Out.Write(TextTable.Render(Tables.HealthHeader, Tables.Health(endpoints)));

    /// <remarks>The release comes last, so that Go's columns keep their places. Members of Go's etcd get Go's table.</remarks>
    public override void Status(IReadOnlyList<EndpointStatus> endpoints) => Out.Write(endpoints.All(static one => one.Release.Length == 0)
        ? TextTable.Render(Tables.StatusHeader, Tables.Status(endpoints))
        : TextTable.Render(
            [.. Tables.StatusHeader, "release"],
            [.. Tables.Status(endpoints).Zip(endpoints, static string[] (row, one) => [.. row, TerminalText.Printable(one.Release)])]));

    public override void HashKv(IReadOnlyList<EndpointHashKv> endpoints) => Out.Write(TextTable.Render(Tables.HashKvHeader, Tables.HashKvs(endpoints)));

    /// <remarks>Go's tool has no such table. Here, ids are as in the tables of members and endpoints.</remarks>
    public override void Alarm(AlarmResponse response) => Out.Write(TextTable.Render(Tables.AlarmHeader, Tables.Alarms(response)));
}
