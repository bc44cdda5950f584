using Cfssljson;
using Etcd.Cli.Text;
using Etcd.Foundation.Platform;
using Etcd.Pki.Tools;

CoreDumps.Forbid();
if (PathBytes.InProcess(args) is { } notText)
{
    ToolConsole.OfProcess().Error.WriteLine(notText);
    return 1;
}
return CfssljsonProgram.Run(args, ToolConsole.OfProcess());
