using System.Runtime.InteropServices;
using Cfssl;
using Cfssl.Commands;
using Etcd.Cli.Text;
using Etcd.Foundation.Platform;
using Etcd.Pki.Tools;

CoreDumps.Forbid();
if (PathBytes.InProcess(args) is { } notText)
{
    ToolConsole.OfProcess().Error.WriteLine(notText);
    return 1;
}

// The program cfssl-certinfo is a copy of this one. The process has the path of ld.so if it was started through that.
var certInfo = new CertInfoCommand();
if (certInfo.IsMeant([Environment.ProcessPath ?? "", Environment.GetCommandLineArgs()[0]], args))
    return await CfsslProgram.RunAsync(certInfo, args, ToolConsole.OfProcess(), CancellationToken.None);

using var interrupt = new CancellationTokenSource();
using PosixSignalRegistration registration = PosixSignalRegistration.Create(PosixSignal.SIGINT, context =>
{
    context.Cancel = true;
    interrupt.Cancel();
});
return await CfsslProgram.RunAsync(args, ToolConsole.OfProcess(), interrupt.Token);
