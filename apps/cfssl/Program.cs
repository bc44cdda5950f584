using System.Runtime.InteropServices;
using Cfssl;
using Cfssl.Commands;
using Etcd.Pki.Tools;

// A copy with the name cfssl-certinfo is that program. The process has the path of ld.so if it was started through that.
string[] names = [Environment.ProcessPath ?? "", Environment.GetCommandLineArgs()[0]];
if (names.Any(static name => Path.GetFileName(name).Contains("certinfo", StringComparison.Ordinal)) && !VersionCommand.IsMeant(args))
    return await CfsslProgram.RunAsync(new CertInfoCommand(), args, ToolConsole.OfProcess(), CancellationToken.None);

using var interrupt = new CancellationTokenSource();
using PosixSignalRegistration registration = PosixSignalRegistration.Create(PosixSignal.SIGINT, context =>
{
    context.Cancel = true;
    interrupt.Cancel();
});
return await CfsslProgram.RunAsync(args, ToolConsole.OfProcess(), interrupt.Token);
